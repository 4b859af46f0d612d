#pragma once

#include <functional>
#include <set>
#include <string>
#include <utility>

#include "edge/control/control_state.h"
#include "lib/steering/draining_regions.h"

namespace meridian::edge {

// Tracks, from control plane events, which regions are draining (`meridian region drain`). Runs on the
// control thread.
class RegionDrainTracker final : public ControlSubscriber {
 public:
  // Called with the names of all draining regions whenever that set changes.
  using Changed = std::function<void(const std::set<std::string>&)>;
  explicit RegionDrainTracker(Changed changed) : changed_(std::move(changed)) {}

  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::ControlStreamEvent& delta) override;

 private:
  void update_draining_regions(steering::DrainingRegions now);

  const Changed changed_;
  steering::DrainingRegions regions_;
};

}  // namespace meridian::edge
