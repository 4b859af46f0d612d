#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "control-plane/problems/episode.h"
#include "control-plane/problems/fleet_problem.h"
#include "control-plane/problems/reporting_edge.h"

namespace meridian::control {

// Finds the edges whose reports miss a control node. Each node judges by the reports that it gets itself, so
// such an edge is lost to the control plane when its remaining nodes fail. Times are monotonic.
class UnreachedNodeDetector {
 public:
  // With 0, the number of nodes is unknown.
  void set_node_count(std::size_t nodes) { nodes_ = nodes; }

  std::vector<FleetProblem> detect(const std::vector<ReportingEdge>& edges, std::int64_t now_ms) {
    constexpr std::int64_t kRestartMs = 30'000;
    FleetProblem problem = make_fleet_problem(wire::ProblemKind::kProgramImpaired, "control nodes",
                                              "Edges report to only some of the control nodes.");
    problem.detail =
        "At least one of the " + std::to_string(nodes_) +
        " `nodes` is down or unreachable, or its certificate lacks the listed name. Edges of older "
        "releases need every node in `control.servers`.";
    for (const ReportingEdge& edge : edges) {
      if (edge.report->health_view && edge.report->health_view->nodes < nodes_)
        problem.edge_names.push_back(edge.name);
    }
    episode_.update_and_confirm(!problem.edge_names.empty(), now_ms);
    if (problem.edge_names.empty() || !episode_.has_lasted(kRestartMs)) return {};
    return {problem};
  }

 private:
  std::size_t nodes_ = 0;
  Episode episode_;
};

}  // namespace meridian::control
