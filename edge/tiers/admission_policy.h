#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace meridian {

// Decides which objects are worth writing to a tier with expensive writes (SSD). Knows hashes, sizes and how
// often an object was asked for, so that a replay runs the same code as the tier. Not thread-safe: the tier
// calls it under the lock of its writers. One call costs about a cache miss and allocates nothing.
//
// A tier does not use a policy directly, but through an Admission (admission.h), which adds a write budget.
class AdmissionPolicy {
 public:
  // An object that could be written: it left RAM for want of room, or it came from the origin and is too
  // large for RAM. The object is offered once for each time that it came from further away than this tier.
  struct Candidate {
    std::uint64_t hash = 0;   // hash_of_key(key)
    std::uint64_t bytes = 0;  // bytes to write, including head and overhead
    bool reused = false;      // the object was requested again while it was in RAM
  };

  virtual ~AdmissionPolicy() = default;
  virtual std::string_view name() const = 0;
  // Whether to write the object. `scarcity` is 0 when the write budget is full and 1 when it is nearly used
  // up; a policy becomes stricter as it grows.
  virtual bool admit(const Candidate& offer, double scarcity) = 0;
  // The memory that the policy uses.
  virtual std::size_t footprint_bytes() const = 0;
};

}  // namespace meridian
