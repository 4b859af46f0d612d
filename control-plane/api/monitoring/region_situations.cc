#include "control-plane/api/monitoring/region_situations.h"

#include <algorithm>
#include <utility>

#include "control-plane/steering/sites_without_region.h"
#include "control-plane/steering/traffic_assignment.h"
#include "control-plane/steering/usable_addresses.h"

namespace meridian::control {

std::vector<RegionSituation> RegionSituations::collect(const ClusterState& state,
                                                       const std::map<std::string, RegionTotals>& totals,
                                                       bool is_restored, std::int64_t now_ms) {
  // Reading the map takes milliseconds in a large fleet.
  constexpr std::int64_t kReadIntervalMs = 5000;
  // An operator who waits for the end of a drain must learn at once that clients are coming back.
  const bool has_changed = std::exchange(read_seq_, state.last_applied_seq()) != state.last_applied_seq();
  if (now_ms >= next_read_ms_ || (has_changed && !state.steering_state().drains().empty())) {
    next_read_ms_ = now_ms + kReadIntervalMs;
    read_map(state);
  }
  std::vector<RegionSituation> all;
  const std::vector<RegionHealth> regions = health_.health_by_region();
  const bool has_several = std::ranges::count(regions, true, &RegionHealth::is_judged) > 1;
  const std::set<std::string> resolved = name_servers_.resolved_regions(now_ms);
  for (const RegionHealth& health : regions) {
    RegionSituation& region = all.emplace_back(planned_[health.name]);
    const VerdictRecord* const kept = health_.is_enabled() ? health_.verdicts().find(health.name) : nullptr;
    const auto sum = totals.find(health.name);
    region.name = health.name;
    region.is_up = kept == nullptr || (kept->verdict.state == wire::RegionHealthState::kUp &&
                                       (region.is_up || kept->verdict.faults.empty()));
    region.is_serving = health.edges > 0 && health.reporting_edges == health.edges &&
                        (kept == nullptr || kept->verdict.faults.empty());
    if (kept != nullptr) {
      for (const wire::AddressFault& fault : kept->verdict.faults)
        region.faulty_addresses.insert(fault.address);
    }
    // In both cases, name servers may have moved more clients than the logged map has.
    if (is_restored || state.steering_state().drains().contains(health.name)) region.map_share = 0;
    region.is_voted_ill = health.count.state == wire::RegionHealthState::kIll;
    region.is_overloaded = health.count.is_overloaded;
    region.lacks_edges = health.is_judged && !health.has_joined;
    region.doubt = health.count.doubt;
    region.votes = health.count.votes;
    region.rules = health_.rules();
    region.failed_observer_share = health.count.failed_observer_share;
    if (region.doubt.empty() && has_several && health.edges > 0) region.doubt = health.count.lack_of_evidence;
    // Votes that come and go may never become a verdict.
    for (const wire::RegionHealthVote& vote : health.count.votes) {
      if (region.is_up && vote.state == wire::RegionHealthState::kDead && vote.state == health.count.state)
        region.doubt = vote.why;
    }
    const verdicts::AddressVoteResult addresses =
        health.count.addresses.value_or(verdicts::AddressVoteResult());
    for (const wire::AddressFault& fault : addresses.faults) {
      if (region.is_up && fault.site.empty() && fault.state != wire::AddressFaultState::kDraining &&
          !region.faulty_addresses.contains(fault.address))
        region.doubt = fault.why;
    }
    region.is_resolved = resolved.contains(health.name);
    region.do_probes_fail = health.do_probes_fail;
    region.client_ports = health.client_ports;
    region.client_ports_by_address = health.client_ports_by_address;
    region.rate = sum == totals.end() ? 0 : sum->second.requests_per_s;
  }
  return all;
}

void RegionSituations::read_map(const ClusterState& state) {
  using steering::SteeringMap;
  planned_.clear();
  const auto& text = state.steering_state().steering_map_assembler().text();
  if (!maps_.is_enabled() || text == nullptr) return;
  const Result<SteeringMap> map = meridian::steering::parse_steering_map(*text);
  const steering::SteeringSnapshot now = maps_.current_steering_inputs();
  if (!map || map->regions().empty() || now.regions.empty()) return;
  const std::size_t areas = geo::all_areas().size();
  for (std::size_t area = 0; area < areas; ++area) {
    for (const steering::RegionTrafficShare& share : map->region_shares(0, static_cast<geo::AreaId>(area)))
      planned_[map->regions()[share.region].name].map_share +=
          share.parts / static_cast<double>(areas * SteeringMap::kParts);
  }
  const steering::SteeringModel model(now);
  const steering::TrafficAssignment plan(model, *map, std::vector<unsigned>(now.regions.size(), 100));
  for (const steering::Region& region : steering::with_failing_regions_dead(now).regions)
    planned_[region.name].is_up = region.health == wire::RegionHealthState::kUp;
  for (const steering::Region& region : now.regions) {
    planned_[region.name].ttl_ms = now.ttl_ms;
    planned_[region.name].capacity = region.capacity;
    planned_[region.name].planned_rate = plan.region_load(model.find_region(region.name).value_or(0));
    if (region.draining)
      planned_[region.name].sites_despite_drain = steering::find_sites_that_need(region, now);
  }
}

}  // namespace meridian::control
