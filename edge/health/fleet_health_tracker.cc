#include "edge/health/fleet_health_tracker.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "edge/health/health_status.h"
#include "lib/wire/region_drain.h"

namespace meridian::edge {

const wire::EdgeRecordView* FleetState::find_edge(std::string_view name) const {
  const auto edge = std::ranges::lower_bound(
      edges, name, {}, [](const wire::EdgeRecordView& each) { return std::string_view(each.name); });
  return edge == edges.end() || edge->name != name ? nullptr : &*edge;
}

bool FleetState::is_drained(std::string_view edge) const {
  const wire::EdgeRecordView* const record = find_edge(edge);
  if (record == nullptr) return false;
  const auto region = regions.find(record->region);
  return record->is_draining || (region != regions.end() && region->second.is_drained);
}

health::ServiceRank FleetState::rank_of_edge(std::string_view name, std::string_view site) const {
  const wire::EdgeRecordView* const edge = find_edge(name);
  if (edge == nullptr || edge->addresses.empty()) return health::ServiceRank::kServing;
  const wire::RegionHealthVerdict& verdict = regions.at(edge->region).verdict;
  health::ServiceRank best = health::ServiceRank::kDead;
  for (const std::string& url : edge->addresses)
    best = std::min(best, health::rank_address(verdict.state, verdict.faults, host_of_url(url), site));
  return best;
}

std::shared_ptr<const FleetState> FleetHealthTracker::state() const {
  const MutexLock lock(mutex_);
  return state_;
}

bool FleetHealthTracker::is_failing_peer(std::string_view edge, std::string_view self,
                                         std::string_view site) const {
  if (!has_faults_.load(std::memory_order_relaxed)) return false;
  const std::shared_ptr<const FleetState> fleet = state();
  const health::ServiceRank rank = fleet->rank_of_edge(edge, site);
  return rank >= health::ServiceRank::kImpaired && rank > fleet->rank_of_edge(self, site);
}

std::vector<wire::RegionHealthVerdict> FleetHealthTracker::received_verdicts() const {
  return verdicts_ | std::views::values | std::ranges::to<std::vector>();
}

void FleetHealthTracker::replace_verdicts(std::optional<std::vector<wire::RegionHealthVerdict>> verdicts) {
  if (verdicts == replacement_) return;
  replacement_ = std::move(verdicts);
  publish_fleet_state();
}

void FleetHealthTracker::on_snapshot(std::uint64_t, const SnapshotSections& members, bool) {
  edges_.clear();
  verdicts_.clear();
  draining_ = steering::DrainingRegions();
  for (const auto& [name, text] : members) {
    const std::string_view kind = name == "edges"      ? "edge"
                                  : name == "verdicts" ? "verdict"
                                  : name == "drains"   ? wire::kRegionDrainKind
                                                       : "";
    if (kind.empty()) continue;
    const Result<wire::Json> json = wire::Json::parse(text, snapshot_json_limits());
    if (!json) continue;
    for (const wire::Json& record : json->items()) apply_event_record(kind, record);
  }
  publish_fleet_state();
}

void FleetHealthTracker::on_delta(const wire::ControlStreamEvent& delta) {
  if (delta.kind != "edge" && delta.kind != "verdict" && delta.kind != wire::kRegionDrainKind) return;
  const Result<wire::Json> json = wire::Json::parse(delta.body, snapshot_json_limits());
  if (!json) return;
  apply_event_record(delta.kind, *json);
  publish_fleet_state();
}

void FleetHealthTracker::apply_event_record(std::string_view kind, const wire::Json& record) {
  if (kind == "edge") {
    const wire::EdgeRecordView edge = wire::parse_edge_record_view(record);
    draining_.apply_edge_update(edge);
    if (edge.is_removed)
      edges_.erase(edge.name);
    else
      edges_.insert_or_assign(edge.name, edge);
  } else if (kind == wire::kRegionDrainKind) {
    draining_.apply_drain_record(record);
  } else if (const Result<wire::RegionHealthVerdict> verdict = wire::parse_verdict(record)) {
    verdicts_.insert_or_assign(verdict->region, *verdict);
  }
}

void FleetHealthTracker::publish_fleet_state() {
  auto state = std::make_shared<FleetState>();
  for (const auto& [name, edge] : edges_) {
    state->edges.push_back(edge);
    for (const std::string& url : edge.addresses)
      state->regions[edge.region].edge_hosts.emplace_back(host_of_url(url));
  }
  const std::vector<wire::RegionHealthVerdict> in_force = replacement_.value_or(received_verdicts());
  for (const wire::RegionHealthVerdict& verdict : in_force) state->regions[verdict.region].verdict = verdict;
  for (const std::string& region : draining_.region_names()) state->regions[region].is_drained = true;
  if (*state == *this->state()) return;
  has_faults_ = std::ranges::any_of(in_force, [](const auto& each) { return !each.faults.empty(); });
  {
    const MutexLock lock(mutex_);
    state_ = std::move(state);
  }
  changed_();
}

}  // namespace meridian::edge
