#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace meridian {

// Decides which objects are worth writing to a tier with expensive writes (SSD). Sees only hashes, sizes and
// request counts, so that trace replay runs the same code as the tier. Not thread-safe: WriteAdmission calls
// it under a lock. One call costs about one CPU cache miss and allocates nothing.
//
// Tiers use a policy through WriteAdmission (write_admission.h), which adds a write budget.
class AdmissionPolicy {
 public:
  // An object that may be written to the tier: one evicted from RAM, or one fetched from the origin that is
  // too large for RAM. The same object becomes a candidate again each time it misses this tier and is
  // refetched.
  struct Candidate {
    std::uint64_t hash = 0;   // hash of the object's cache key
    std::uint64_t bytes = 0;  // bytes to write, including head and overhead
    bool reused = false;      // true if the object was requested again while it was in RAM
  };

  virtual ~AdmissionPolicy() = default;
  virtual std::string_view name() const = 0;
  // Returns true if the object should be written. `scarcity` is the used fraction of the write budget, from 0
  // to 1; the policy gets stricter as it grows.
  virtual bool admit(const Candidate& offer, double scarcity) = 0;
  // Returns the policy's memory usage.
  virtual std::size_t footprint_bytes() const = 0;
};

}  // namespace meridian
