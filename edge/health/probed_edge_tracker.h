#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "edge/control/control_state.h"
#include "lib/probe/observed_edges.h"

namespace meridian::edge {

// Tracks, from control plane events, which edges take part in health probing. Runs on the control thread.
class ProbedEdgeTracker final : public ControlSubscriber {
 public:
  using Changed = std::function<void(std::vector<probe::ObservedEdge>)>;
  explicit ProbedEdgeTracker(Changed changed) : changed_(std::move(changed)) {}

  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::ControlStreamEvent& delta) override;

 private:
  const Changed changed_;
  probe::ObservedEdges edges_;
};

}  // namespace meridian::edge
