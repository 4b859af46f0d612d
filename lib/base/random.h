#pragma once

#include <cstddef>
#include <cstdint>

namespace meridian {

// Random number source, as an interface so that simulations are reproducible. Use it for jitter, ids and
// random choices. Keys and tokens must come from fill_random() (lib/base/aead.h).
class Random {
 public:
  virtual ~Random() = default;
  virtual std::uint64_t next_u64() = 0;
};

// Returns the cryptographically secure, thread-safe random source.
Random& system_random();

}  // namespace meridian
