#pragma once

#include <functional>
#include <set>
#include <string>
#include <utility>

#include "edge/control/control_state.h"
#include "lib/steering/draining_regions.h"

namespace meridian::edge {

// Follows in the control plane's stream which regions drain (`meridian region drain`). On the thread of the
// control state.
class RegionDrainTracker final : public ControlSubscriber {
 public:
  // Takes the names of all that drain, whenever that changes.
  using Changed = std::function<void(const std::set<std::string>&)>;
  explicit RegionDrainTracker(Changed changed) : changed_(std::move(changed)) {}

  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::Event& delta) override;

 private:
  void set_regions(steering::DrainingRegions now);

  const Changed changed_;
  steering::DrainingRegions regions_;
};

}  // namespace meridian::edge
