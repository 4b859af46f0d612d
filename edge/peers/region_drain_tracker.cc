#include "edge/peers/region_drain_tracker.h"

#include "lib/wire/region_drain.h"

namespace meridian::edge {

void RegionDrainTracker::update_draining_regions(steering::DrainingRegions now) {
  const bool is_same = now.drained_by_operators() == regions_.drained_by_operators();
  regions_ = std::move(now);
  if (!is_same) changed_(regions_.drained_by_operators());
}

void RegionDrainTracker::on_snapshot(std::uint64_t, const SnapshotSections& members, bool) {
  steering::DrainingRegions now;
  for (const auto& [name, text] : members) {
    if (name != "drains") continue;
    const Result<wire::Json> json = wire::Json::parse(text, snapshot_json_limits());
    for (std::size_t i = 0; json && i < json->items().size(); ++i) now.apply_drain_record(json->items()[i]);
  }
  update_draining_regions(std::move(now));
}

void RegionDrainTracker::on_delta(const wire::ControlStreamEvent& delta) {
  if (delta.kind != wire::kRegionDrainKind) return;
  const Result<wire::Json> json = wire::Json::parse(delta.body, snapshot_json_limits());
  if (!json) return;
  steering::DrainingRegions now = regions_;
  now.apply_drain_record(*json);
  update_draining_regions(std::move(now));
}

}  // namespace meridian::edge
