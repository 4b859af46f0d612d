#include "control-plane/leader/failback_controller.h"

#include <algorithm>

namespace meridian::control {

void FailbackController::drain_failed_regions() {
  timer_.arm(kIntervalMs);
  if (appending_ > 0 || !leadership_.can_write_as_leader()) return;
  const ClusterState& state = *log_.state();
  const SteeringState::Drains& drains = state.steering_state().drains();
  const Membership::Edges& edges = state.membership().edges();
  for (const auto& [region, record] : state.region_health_verdicts().verdicts_by_region()) {
    if (record.verdict.state == wire::RegionHealthState::kUp) continue;
    if (drains.contains(region) && !drains.at(region).drain.until_ms) continue;
    // A region whose first edge is still to come has not failed.
    const bool had_edges = std::any_of(edges.begin(), edges.end(), [&failure = record](const auto& each) {
      const EdgeRecord& edge = each.second;
      return edge.region == failure.verdict.region && edge.has_joined() && edge.seq < failure.seq;
    });
    if (!had_edges) continue;
    ++appending_;
    log_.append({.kind = std::string(wire::kRegionDrainKind),
                 .payload = serialize(wire::RegionDrain{region, true, std::nullopt}),
                 .author = std::string(SteeringState::kFailbackAuthor),
                 .from = "",
                 .epoch = leadership_.epoch()},
                [this](const Result<AppendReceipt>&) { --appending_; });
  }
}

}  // namespace meridian::control
