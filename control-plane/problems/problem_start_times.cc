#include "control-plane/problems/problem_start_times.h"

namespace meridian::control {

void ProblemStartTimes::assign_start_times(std::vector<FleetProblem>& problems, std::int64_t wall_ms) {
  for (FleetProblem& problem : problems) {
    const auto [at, is_new] = begins_.try_emplace(problem.identity());
    StartTime& begin = at->second;
    if (is_new) begin = {wall_ms, !has_checked_ || problem.predates_observation, wall_ms};
    if (problem.began_ms &&
        (is_new || problem.is_start_exact || *problem.began_ms < begin.since_ms - kJitterMs))
      begin = {*problem.began_ms, false, wall_ms};
    begin.seen_ms = wall_ms;
    problem.since_ms = begin.since_ms;
    problem.predates_observation = begin.was_before;
  }
  std::erase_if(begins_, [wall_ms](const auto& each) { return each.second.seen_ms < wall_ms - kGapMs; });
  has_checked_ = true;
}

}  // namespace meridian::control
