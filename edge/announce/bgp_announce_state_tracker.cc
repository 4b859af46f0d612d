#include "edge/announce/bgp_announce_state_tracker.h"

#include <utility>

#include "lib/wire/edge_record_view.h"
#include "lib/wire/region_drain.h"
#include "lib/wire/verdict.h"

namespace meridian::edge {

FleetAnnounceState BgpAnnounceStateTracker::current_state() const {
  MutexLock lock(mutex_);
  return state_;
}

void BgpAnnounceStateTracker::on_snapshot(std::uint64_t, const SnapshotSections& members, bool) {
  edges_.clear();
  dead_.clear();
  draining_ = steering::DrainingRegions();
  for (const auto& [name, text] : members) {
    if (name != "edges" && name != "verdicts" && name != "drains") continue;
    const Result<wire::Json> json = wire::Json::parse(text, snapshot_json_limits());
    if (!json) continue;
    for (const wire::Json& record : json->items()) {
      name == "edges"      ? apply_edge_record(record)
      : name == "verdicts" ? apply_region_health_verdict(record)
                           : draining_.apply_drain_record(record);
    }
  }
  recompute_state();
}

void BgpAnnounceStateTracker::on_delta(const wire::ControlStreamEvent& delta) {
  const bool is_drain = delta.kind == wire::kRegionDrainKind;
  if (delta.kind != "edge" && delta.kind != "verdict" && !is_drain) return;
  const Result<wire::Json> json = wire::Json::parse(delta.body, snapshot_json_limits());
  if (!json) return;
  is_drain               ? draining_.apply_drain_record(*json)
  : delta.kind == "edge" ? apply_edge_record(*json)
                         : apply_region_health_verdict(*json);
  recompute_state();
}

void BgpAnnounceStateTracker::apply_edge_record(const wire::Json& record) {
  wire::EdgeRecordView edge = wire::parse_edge_record_view(record);
  if (edge.is_removed) {
    edges_.erase(edge.name);
    return;
  }
  std::string name = edge.name;
  edges_.insert_or_assign(std::move(name), std::move(edge));
}

void BgpAnnounceStateTracker::apply_region_health_verdict(const wire::Json& record) {
  const Result<wire::RegionHealthVerdict> verdict = wire::parse_verdict(record);
  if (!verdict) return;
  if (verdict->state == wire::RegionHealthState::kDead) {
    dead_.insert(verdict->region);
  } else {
    dead_.erase(verdict->region);
  }
}

void BgpAnnounceStateTracker::recompute_state() {
  FleetAnnounceState now;
  now.dead = dead_;
  const auto self = edges_.find(self_);
  now.region_drains = draining_.drained_by_operators().contains(
      self == edges_.end() || self->second.region.empty() ? region_ : self->second.region);
  for (const auto& [name, edge] : edges_) {
    if (name == self_) now.is_drained = edge.is_draining;
    std::vector<std::string>& probed = now.probed[edge.region];
    probed.insert(probed.end(), edge.addresses.begin(), edge.addresses.end());
  }
  {
    MutexLock lock(mutex_);
    if (now == state_) return;
    state_ = std::move(now);
  }
  changed_();
}

}  // namespace meridian::edge
