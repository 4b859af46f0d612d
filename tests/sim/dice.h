#pragma once

#include <cstdint>
#include <string_view>

#include "lib/base/hash.h"
#include "lib/base/random.h"

namespace meridian::sim {

// The only source of chance in a simulation: SplitMix64 (Steele, Lea and Flood 2014). Everything that throws
// has dice of its own, made from the seed and its name, so that one more throw here changes nothing there.
class Dice final : public Random {
 public:
  Dice(std::uint64_t seed, std::string_view name) : state_(seed ^ hash_bytes(name)) { (void)next_u64(); }

  std::uint64_t next_u64() override {
    std::uint64_t z = state_ += 0x9E3779B97F4A7C15ULL;
    z = (z ^ (z >> 30U)) * 0xBF58476D1CE4E5B9ULL;
    z = (z ^ (z >> 27U)) * 0x94D049BB133111EBULL;
    return z ^ (z >> 31U);
  }
  std::uint64_t below(std::uint64_t n) { return next_u64() % n; }
  // Both ends included.
  std::int64_t between(std::int64_t least, std::int64_t most) {
    return least + static_cast<std::int64_t>(below(static_cast<std::uint64_t>(most - least) + 1));
  }
  bool one_in(std::uint64_t n) { return below(n) == 0; }
  bool percent(std::uint64_t n) { return below(100) < n; }

 private:
  std::uint64_t state_;
};

}  // namespace meridian::sim
