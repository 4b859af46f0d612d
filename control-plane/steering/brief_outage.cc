#include "control-plane/steering/brief_outage.h"

#include <algorithm>
#include <utility>

#include "control-plane/steering/usable_addresses.h"

namespace meridian::control::steering {

// Returns true if a region is up for the first time, and no region has to wait because of relapses.
bool BriefOutageTracker::has_fleet_grown(const SteeringSnapshot& now, const EdgesByRegion& edges) {
  bool has_grown = false;
  for (const Region& region : now.regions) {
    if (region.health == RegionHealthState::kUp)
      has_grown = unstarted_.erase(region.name) > 0 || has_grown;
    else if (edges(region.name) == Edges::kNone)
      unstarted_.insert(region.name);
  }
  return has_grown && std::ranges::all_of(now.regions, [](const Region& each) { return each.relapses == 0; });
}

BriefOutageTracker::SharedMap BriefOutageTracker::choose_previous_map(const SharedMap& last,
                                                                      SteeringSnapshot now,
                                                                      const EdgesByRegion& edges,
                                                                      double request_rate) {
  constexpr double kMaxIdleRate = 10;
  constexpr std::int64_t kMaxTtls = 3, kMaxOutageMs = 15'000;
  const std::int64_t elapsed_ms = now.now_ms - outage_ms_;
  if (last == nullptr || elapsed_ms < 0 || elapsed_ms > std::min(kMaxTtls * now.ttl_ms, kMaxOutageMs))
    before_outage_ = nullptr;
  if (last == nullptr) return last;
  // For the map, an outage lasts until an address serves, which may be after the region's verdict.
  now = with_failing_regions_dead(std::move(now));
  if (has_fleet_grown(now, edges) && request_rate < kMaxIdleRate) {
    before_outage_ = nullptr;
    return std::make_shared<const SteeringMap>();
  }
  const auto is_excluded = [](const SteeringMap& map, const Region& region) {
    const auto index = map.find_region_index(region.name);
    return index && map.regions()[*index].is_excluded;
  };
  SharedMap before = before_outage_ != nullptr ? std::exchange(before_outage_, nullptr) : last;
  bool is_over = true;
  for (const Region& region : now.regions) {
    const bool is_up = region.health == RegionHealthState::kUp;
    if (is_excluded(*before, region) || (is_up && !is_excluded(*last, region))) continue;
    if (region.relapses > 0 || region.draining || region.health == RegionHealthState::kIll) return last;
    is_over = is_over && is_up;
    const Edges seen = edges(region.name);
    if (seen == Edges::kUnheard || (is_up && seen != Edges::kJustStarted)) return last;
  }
  if (is_over) return before;
  if (before == last) outage_ms_ = now.now_ms;
  before_outage_ = before;
  return last;
}

}  // namespace meridian::control::steering
