#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "edge/tiers/object.h"
#include "lib/base/result.h"

namespace meridian {

struct TierStats {
  std::uint64_t objects = 0;
  std::uint64_t bytes = 0;  // total bytes used, including overhead
  std::uint64_t capacity_bytes = 0;
  std::uint64_t hits = 0, misses = 0;
  std::uint64_t inserts = 0, evictions = 0, rejections = 0;
};

// Interface of a cache tier. Every implementation passes tests/contract/tier_contract.h. A tier may drop any
// object at any time and may refuse an insert; an object that it returns is complete, belongs to the key, and
// is unchanged.
class Tier {
 public:
  virtual ~Tier() = default;
  virtual std::string_view name() const = 0;  // returns the tier's name: "ram", "ssd" or "memcached"

  // Looks up a key and calls `done` once, possibly synchronously. An empty Ref is a miss. Tier failures are
  // counted and reported as misses.
  virtual void get(std::string_view key, std::function<void(Ref<const Object>)> done) = 0;
  // Stores an object and replaces the previous one of the key.
  virtual void put(Ref<const Object> object) = 0;
  virtual void remove(std::string_view key) = 0;
  virtual TierStats stats() const = 0;
};

}  // namespace meridian
