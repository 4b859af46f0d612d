#include "control-plane/steering/reasons.h"

#include <algorithm>
#include <cmath>

#include "control-plane/steering/steering_model.h"

namespace meridian::control::steering {
namespace {

std::vector<double> loads(const SteeringMap& map, const SteeringModel& world) {
  std::vector<double> sums(world.regions().size());
  for (std::size_t of = 0; of < world.site_classes().size(); ++of) {
    for (std::size_t area = 0; area < world.area_count(); ++area) {
      for (const RegionTrafficShare& share :
           map.region_shares(static_cast<SteeringMap::ClassId>(of), static_cast<geo::AreaId>(area)))
        sums[share.region] += world.site_classes()[of].demand[area] * share.parts;
    }
  }
  return sums;
}

std::string why_not(const Region& region, const SteeringMap::Region& known, double load,
                    std::int64_t now_ms) {
  if (region.health == RegionHealthState::kDead) return "is dead";
  if (region.health == RegionHealthState::kIll) return "is ill";
  if (region.draining) return "is draining";
  if (known.back_ms > now_ms) return "has recovered, and gets its clients back soon";
  if (region.weight < SteeringMap::kParts)
    return "serves only " + std::to_string(region.weight) + " % of the clients near it, by its weight";
  constexpr double kFull = 0.9;
  if (region.capacity > 0 && load >= region.capacity * kFull) {
    return "has no room: " + std::to_string(std::llround(load)) + " of " +
           std::to_string(std::llround(region.capacity)) + " requests/s";
  }
  return "has room again, and gets its clients back step by step";
}

}  // namespace

std::vector<SkippedRegion> explain_skipped_regions(const SteeringMap& map, const SteeringSnapshot& now,
                                                   SteeringMap::ClassId of, geo::AreaId area,
                                                   std::string_view region) {
  const SteeringModel world(now);
  const std::vector<double> load = loads(map, world);
  std::vector<SkippedRegion> passed;
  for (const SteeringModel::RegionId each : world.regions_by_rtt(area)) {
    const Region& nearer = *world.regions()[each];
    if (nearer.name == region) break;
    const std::string why =
        !world.site_classes()[of].allows[each] ? "may not serve the site, by its `serve_from`"
        : !world.is_reachable_from(each, area) ? "cannot be reached from there"
                                               : why_not(nearer, map.regions()[each], load[each], now.now_ms);
    passed.push_back({nearer.name, why});
  }
  return passed;
}

std::vector<ClientRegionChange> list_client_moves(const SteeringMap& before, SteeringMap::ClassId of_before,
                                                  const SteeringMap& after, SteeringMap::ClassId of_after) {
  std::vector<ClientRegionChange> all;
  for (std::size_t i = 0; i < geo::all_areas().size(); ++i) {
    const auto area = static_cast<geo::AreaId>(i);
    std::span<const RegionTrafficShare> old = before.region_shares(of_before, area),
                                        now = after.region_shares(of_after, area);
    unsigned old_end = old.front().parts, now_end = now.front().parts;
    for (unsigned place = 0; place < SteeringMap::kParts;) {
      const unsigned end = std::min(old_end, now_end);
      const std::string& from = before.regions()[old.front().region].name;
      const std::string& to = after.regions()[now.front().region].name;
      if (from != to) all.push_back({area, from, to, end - place});
      place = end;
      if (place == SteeringMap::kParts) break;
      if (old_end == end) old = old.subspan(1), old_end += old.front().parts;
      if (now_end == end) now = now.subspan(1), now_end += now.front().parts;
    }
  }
  return all;
}

}  // namespace meridian::control::steering
