#include "control-plane/rollout/rollout_edge_status.h"

#include "lib/wire/detour.h"
#include "lib/wire/problem_catalogue.h"

namespace meridian::control {

RolloutEdgeReport to_rollout_report(const wire::EdgeStatusReport& report) {
  RolloutEdgeReport part{.started_ms = report.started_ms,
                         .after_crash = report.after_crash,
                         .draining = report.draining,
                         .config_version = report.config_version,
                         .refused = report.refused,
                         .requests = report.requests,
                         .errors = report.errors};
  if (report.client_errors) part.unknown_host_requests = report.unknown_host_requests;
  for (const wire::ObservedProblem& problem : report.problems) {
    if (problem.kind == wire::describe_problem(wire::ProblemKind::kHostNotServed).name)
      part.lost_host = problem.subject;
    if (wire::names_detour(problem.cause)) part.detours.push_back(problem);
  }
  return part;
}

}  // namespace meridian::control
