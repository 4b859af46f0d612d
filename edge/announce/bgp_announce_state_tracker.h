#pragma once

#include <functional>
#include <map>
#include <string>

#include "edge/announce/desired_announcements.h"
#include "edge/control/control_state.h"
#include "lib/base/mutex.h"
#include "lib/steering/draining_regions.h"
#include "lib/wire/edge_record_view.h"

namespace meridian::edge {

// Tracks the control plane events that affect BGP announcements: whether this edge or its region is drained,
// which regions are dead, and the addresses at which edges are probed. Events arrive on the control state's
// thread.
class BgpAnnounceStateTracker final : public ControlSubscriber {
 public:
  // `self` and `region` come from the edge's local configuration; a region assigned by the control plane
  // takes precedence. `changed` is called on the event thread whenever the result of current_state() changes.
  BgpAnnounceStateTracker(std::string self, std::string region, std::function<void()> changed)
      : self_(std::move(self)), region_(std::move(region)), changed_(std::move(changed)) {}

  // Returns a copy of the current state. Thread-safe.
  FleetAnnounceState current_state() const EXCLUDES(mutex_);

  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::ControlStreamEvent& delta) override;

 private:
  void apply_edge_record(const wire::Json& record);
  void apply_region_health_verdict(const wire::Json& record);
  void recompute_state() EXCLUDES(mutex_);

  const std::string self_;
  const std::string region_;
  const std::function<void()> changed_;
  std::map<std::string, wire::EdgeRecordView> edges_;
  std::set<std::string> dead_;
  steering::DrainingRegions draining_;
  // Guards the result of current_state(). Held while it is copied or compared.
  mutable Mutex mutex_;
  FleetAnnounceState state_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
