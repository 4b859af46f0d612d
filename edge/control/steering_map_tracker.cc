#include "edge/control/steering_map_tracker.h"

#include <algorithm>
#include <utility>

#include "lib/wire/edge_record_view.h"
#include "lib/wire/region_drain.h"

namespace meridian::edge {

bool RegionSteeringState::accepts_clients(std::string_view region, std::string_view from,
                                          bool has_health) const {
  const auto known = map->find_region_index(region);
  if (!known || map->regions()[*known].is_excluded) return false;
  if (std::binary_search(draining.begin(), draining.end(), region)) return false;
  const auto found = has_health ? unhealthy.find(region) : unhealthy.end();
  if (found == unhealthy.end()) return true;
  const std::vector<std::string>& blind = found->second.unreachable_from;
  return found->second.state == wire::RegionHealthState::kUp &&
         std::find(blind.begin(), blind.end(), from) == blind.end();
}

bool RegionSteeringState::has_site_fault(std::string_view region, std::string_view site) const {
  const auto found = unhealthy.find(region);
  if (found == unhealthy.end()) return false;
  const std::vector<wire::AddressFault>& faults = found->second.faults;
  return std::any_of(faults.begin(), faults.end(),
                     [site](const wire::AddressFault& each) { return each.site == site; });
}

std::shared_ptr<const RegionSteeringState> SteeringMapTracker::current_state() {
  const MutexLock lock(mutex_);
  if (regions_ != nullptr || logged_.text() == nullptr) return regions_;
  if (read_text_ != logged_.text()) {
    Result<steering::SteeringMap> read = steering::parse_steering_map(*logged_.text());
    read_text_ = logged_.text();
    read_map_ = read ? std::make_shared<const steering::SteeringMap>(*std::move(read)) : nullptr;
  }
  if (read_map_ != nullptr && !read_map_->regions().empty())
    regions_ = std::make_shared<const RegionSteeringState>(
        RegionSteeringState{read_map_, unhealthy_, draining_.region_names()});
  return regions_;
}

void SteeringMapTracker::on_snapshot(std::uint64_t, const SnapshotSections& members, bool) {
  {
    const MutexLock lock(mutex_);
    logged_ = wire::SteeringMapAssembler();
    unhealthy_.clear();
    draining_ = steering::DrainingRegions();
    regions_ = nullptr;
    bool has_map = false;
    for (const auto& [name, text] : members) {
      const bool is_map = name == wire::SteeringMapAssembler::kKind;
      has_map = has_map || is_map;
      const std::string_view kind = name == "edges"      ? "edge"
                                    : name == "verdicts" ? "verdict"
                                    : name == "drains"   ? wire::kRegionDrainKind
                                                         : "";
      if (!is_map && kind.empty()) continue;
      const Result<wire::Json> json = wire::Json::parse(text, snapshot_json_limits());
      if (!json) continue;
      if (is_map) {
        if (Result<wire::SteeringMapAssembler> map = wire::SteeringMapAssembler::parse(*json))
          logged_ = *std::move(map);
        continue;
      }
      for (const wire::Json& record : json->items()) apply_record(kind, record);
    }
    has_map_ = has_map;
  }
  changed_();
}

void SteeringMapTracker::on_delta(const wire::ControlStreamEvent& delta) {
  const bool is_map = delta.kind == wire::SteeringMapAssembler::kKind;
  if (!is_map && delta.kind != "edge" && delta.kind != "verdict" && delta.kind != wire::kRegionDrainKind)
    return;
  if (is_map) has_map_ = true;
  const Result<wire::Json> json = wire::Json::parse(delta.body, snapshot_json_limits());
  if (!json) return;
  {
    const MutexLock lock(mutex_);
    // Skip a steering map update that cannot be applied. Either it comes from a newer release, or a snapshot
    // with the complete map will follow.
    if (is_map && !logged_.apply_chunk_entry(*json)) return;
    if (!is_map) apply_record(delta.kind, *json);
    regions_ = nullptr;
  }
  changed_();
}

void SteeringMapTracker::apply_record(std::string_view kind, const wire::Json& record) {
  if (kind == "edge") return draining_.apply_edge_update(wire::parse_edge_record_view(record));
  if (kind == wire::kRegionDrainKind) return draining_.apply_drain_record(record);
  Result<wire::RegionHealthVerdict> verdict = wire::parse_verdict(record);
  if (!verdict) return;
  std::string region = verdict->region;
  if (verdict->is_healthy() && verdict->faults.empty())
    unhealthy_.erase(region);
  else
    unhealthy_.insert_or_assign(std::move(region), *std::move(verdict));
}

}  // namespace meridian::edge
