#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "edge/tiers/ram_tier.h"

namespace meridian {

// One worker's aliases of the hot objects in RAM (see Object::original()). A lookup that finds an alias takes
// no lock and writes only this worker's memory.
//
// An alias is used only while Object::is_hot_in_ram() holds. A lookup therefore returns the same object as
// RamTier::find(), and has the same effect on eviction. Not thread-safe, but the returned references may go
// to any thread and may outlive the table.
class HotObjectTable {
 public:
  // The interval at which the owner must call sweep() while the table needs it. An object that has left RAM
  // stays allocated for at most this long.
  static constexpr std::int64_t kSweepIntervalMs = 100;
  // An alias is released after this many sweeps without a hit.
  static constexpr unsigned kMaxIdleSweeps = 10;

  explicit HotObjectTable(RamTier& ram);

  // Looks up a key like RamTier::find(), but returns an alias if the object is hot. Never allocates.
  Ref<const Object> find(std::uint64_t hash, std::string_view key);
  // Releases the objects that are idle or no longer hot.
  void sweep();
  bool needs_sweep() const { return spare_aliases_.size() < kSets * kWays; }

 private:
  static constexpr std::size_t kSets = 256;
  static constexpr std::size_t kWays = 4;
  // A full set admits one in this many candidates. The hottest keys are the likeliest to be drawn, and
  // uniform traffic causes few replacements. The number is prime, so that keys that alternate all get a turn.
  static constexpr unsigned kCandidatesPerReplacement = 61;

  struct Entry {
    Ref<Object> alias;
    std::uint32_t fingerprint = 0;
    std::uint16_t recent_hits = 0;  // halved by each sweep
    std::uint16_t idle_sweeps = 0;
  };
  struct alignas(64) Set {
    std::array<Entry, kWays> entries;
  };

  // Returns an empty entry for a new alias, or nullptr if the set does not admit it.
  Entry* admit(Set& set);
  void release(Entry& entry);

  RamTier& ram_;
  RamTier::HitCounter& hits_;
  std::vector<Set> sets_{kSets};
  std::vector<Ref<Object>> spare_aliases_;
  unsigned candidates_ = 0;
};

}  // namespace meridian
