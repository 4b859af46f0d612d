#include "control-plane/steering/next_map.h"

#include <algorithm>
#include <cmath>

#include "control-plane/steering/sites_without_region.h"
#include "control-plane/steering/steering_model.h"
#include "control-plane/steering/traffic_assignment.h"
#include "control-plane/steering/usable_addresses.h"
#include "lib/base/backoff.h"

namespace meridian::control::steering {
namespace {

// Returns how long a recovered region waits for its first clients: one TTL, doubled for each relapse.
std::int64_t wait_ms(const Region& region, std::int64_t ttl_ms) {
  return Backoff(ttl_ms, 16 * ttl_ms).delay_ms(region.relapses);
}
// Slow start: each DNS TTL, a recovered region regains this percentage of its clients.
constexpr std::int64_t kRampStep = 10;

// Returns the per-region state to carry into the next map.
std::vector<SteeringMap::Region> carry_over_regions(const SteeringMap& before, const SteeringModel& world,
                                                    const SteeringSnapshot& now) {
  std::vector<SteeringMap::Region> regions;
  for (const Region* region : world.regions()) {
    const auto known = before.find_region_index(region->name);
    SteeringMap::Region next = known ? before.regions()[*known] : SteeringMap::Region{region->name};
    const bool is_out = region->health != RegionHealthState::kUp;
    // A slow start would keep the clients of a last resort in regions that fail them.
    const std::int64_t back_ms = region->is_last_resort ? 0 : now.now_ms + wait_ms(*region, now.ttl_ms);
    // Set the time at which a region that has just recovered starts to get clients again. Otherwise cap that
    // time at wait_ms() from now, so that a clock set backwards cannot exclude the region forever.
    next.back_ms = next.is_excluded && !is_out ? back_ms : std::min(next.back_ms, back_ms);
    next.is_excluded = is_out;
    regions.push_back(std::move(next));
  }
  return regions;
}

std::vector<unsigned> ramps(const std::vector<SteeringMap::Region>& regions, const SteeringSnapshot& now) {
  std::vector<unsigned> percents;
  percents.reserve(regions.size());
  for (const SteeringMap::Region& region : regions) percents.push_back(ramp_percent(region, now));
  return percents;
}

// Returns true if a recovered region is still ramping up to its full share of clients.
bool is_any_region_ramping_up(const SteeringMap& map, const SteeringSnapshot& now) {
  return std::any_of(map.regions().begin(), map.regions().end(),
                     [&](const SteeringMap::Region& region) { return is_ramping_up(region, now); });
}

// Returns true if the next gradual traffic shift is due: one TTL has passed, or the clock was set backwards.
bool is_time_to_step(const SteeringMap& before, const SteeringSnapshot& now) {
  return now.now_ms < before.last_rebalance_ms() || now.now_ms - before.last_rebalance_ms() >= now.ttl_ms;
}

std::vector<RegionConstraint> region_constraints(const SteeringModel& world) {
  std::vector<RegionConstraint> all;
  for (const SteeringModel::SiteClassInfo& each : world.site_classes()) all.push_back(each.region_constraint);
  return all;
}

std::string rounded(double requests) { return std::to_string(std::llround(requests)); }

}  // namespace

SteeringMap compute_next_steering_map(const SteeringMap& before, const SteeringSnapshot& snapshot) {
  if (snapshot.regions.empty()) return {};
  const SteeringSnapshot now = with_failing_regions_dead(snapshot);
  const SteeringModel world(now);
  std::vector<SteeringMap::Region> regions = carry_over_regions(before, world, now);
  TrafficAssignment plan(world, before, ramps(regions, now));
  plan.assign_unassigned_clients();
  plan.complete_immediate_drains();
  std::int64_t stepped_ms = before.last_rebalance_ms();
  if (is_time_to_step(before, now) && plan.run_rebalancing_step()) stepped_ms = now.now_ms;
  return SteeringMap(std::move(regions), region_constraints(world), plan.region_shares_per_area(),
                     stepped_ms);
}

SteeringMap compute_converged_map(SteeringMap map, SteeringSnapshot& now) {
  constexpr int kMaxSteps = 1000;
  for (int i = 0; i < kMaxSteps; ++i) {
    SteeringSnapshot later = now;
    later.now_ms += now.ttl_ms;
    SteeringMap after = compute_next_steering_map(map, later);
    if (after.has_same_routing(map) && !is_any_region_ramping_up(after, later)) break;
    map = std::move(after);
    now.now_ms = later.now_ms;
  }
  return map;
}

bool has_map_converged(const SteeringMap& before, const SteeringMap& after, const SteeringSnapshot& now) {
  const bool is_any_out = std::any_of(after.regions().begin(), after.regions().end(),
                                      [](const SteeringMap::Region& region) { return region.is_excluded; });
  return after == before && is_time_to_step(before, now) && !is_any_out &&
         !is_any_region_ramping_up(after, now);
}

unsigned ramp_percent(const SteeringMap::Region& region, const SteeringSnapshot& now) {
  const std::int64_t since_ms = now.now_ms - region.back_ms;
  const std::int64_t percent = region.back_ms == 0 ? 100
                               : since_ms < 0      ? 0
                                                   : kRampStep * (1 + since_ms / now.ttl_ms);
  return static_cast<unsigned>(std::min<std::int64_t>(percent, 100));
}

std::int64_t ramp_end_ms(const SteeringMap::Region& region, const SteeringSnapshot& now) {
  return region.back_ms + (100 / kRampStep - 1) * now.ttl_ms;
}

bool is_ramping_up(const SteeringMap::Region& region, const SteeringSnapshot& now) {
  return region.back_ms + 100 / kRampStep * now.ttl_ms > now.now_ms;
}

bool have_same_routing(const SteeringMap& a, const SteeringMap& b) {
  return a.has_same_routing(b) &&
         std::equal(a.regions().begin(), a.regions().end(), b.regions().begin(),
                    [](const SteeringMap::Region& region, const SteeringMap::Region& other) {
                      return region.is_excluded == other.is_excluded;
                    });
}

SteeringMap remove_dead_regions(const SteeringMap& before, const SteeringSnapshot& snapshot) {
  if (snapshot.regions.empty()) return {};
  const SteeringSnapshot now = with_failing_regions_dead(snapshot);
  const SteeringModel world(now);
  std::vector<SteeringMap::Region> regions;
  for (const Region* region : world.regions()) {
    const auto known = before.find_region_index(region->name);
    SteeringMap::Region& made =
        regions.emplace_back(known ? before.regions()[*known] : SteeringMap::Region{region->name});
    made.is_excluded = made.is_excluded || region->health == RegionHealthState::kDead;
  }
  TrafficAssignment plan(world, before, ramps(regions, now));
  plan.assign_unassigned_clients();
  return SteeringMap(std::move(regions), region_constraints(world), plan.region_shares_per_area(),
                     before.last_rebalance_ms());
}

const Region* find_pinned_region(const SteeringSnapshot& now, const RegionConstraint& constraint,
                                 std::string_view name) {
  const auto found = std::find_if(now.regions.begin(), now.regions.end(),
                                  [&](const Region& region) { return region.name == name; });
  const bool serves = found != now.regions.end() && found->health == RegionHealthState::kUp &&
                      !found->draining && constraint.allows(found->name, found->country);
  return serves ? &*found : nullptr;
}

Result<void> check_drain_capacity(const SteeringMap& map, const SteeringSnapshot& now,
                                  std::string_view region) {
  const SteeringModel world(now);
  const auto id = world.find_region(region);
  if (!id) {
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                "there is no region '" + std::string(region) + "'");
  }
  // A slow start delays the clients' move, but takes no capacity away.
  TrafficAssignment plan(world, map, std::vector<unsigned>(world.regions().size(), 100));
  const double served = plan.region_load(*id);
  SteeringSnapshot drained = now;
  for (Region& each : drained.regions) each.draining = each.draining || each.name == region;
  std::erase_if(drained.classes, [&](const SiteClass& each) {
    return !each.region_constraint.allows(world.regions()[*id]->name, world.regions()[*id]->country) ||
           has_serving_region(each, drained.regions);
  });
  if (!drained.classes.empty()) {
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                "no other region may serve the sites that " + std::string(region) + " serves; " +
                    describe_sites_without_region(find_sites_without_region(drained)));
  }
  if (const std::vector<std::string> sites = find_sites_without_region(now, region);
      sites != find_sites_without_region(now)) {
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                "the other regions fail for a site; " + describe_sites_without_region(sites));
  }
  const double rest = plan.drain_region(*id);
  constexpr double kNoticed = 0.5;
  if (rest < kNoticed) return {};
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
              std::string(region) + " serves " + rounded(served) +
                  " requests/s, and the other regions have room for " + rounded(served - rest) +
                  " of them: " + rounded(rest) + " are too many");
}

}  // namespace meridian::control::steering
