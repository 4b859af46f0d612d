#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "control-plane/problems/fleet_problem.h"

namespace meridian::control {

// Records when each fleet problem began. A problem that recurs within a minute keeps its start time, so that
// a value flapping around its threshold is not reported as new each time. A problem without `began_ms` that
// is present at the first evaluation is marked as having begun earlier.
class ProblemStartTimes {
 public:
  static constexpr std::int64_t kGapMs = 60'000;
  // Sets `since_ms` and `predates_observation`.
  void assign_start_times(std::vector<FleetProblem>& problems, std::int64_t wall_ms);

 private:
  // Start times that are computed from ages vary by the delay of the reports.
  static constexpr std::int64_t kJitterMs = 5000;
  struct StartTime {
    std::int64_t since_ms = 0;
    bool was_before = false;
    std::int64_t seen_ms = 0;
  };
  std::unordered_map<std::string, StartTime> begins_;  // keyed by FleetProblem::identity()
  bool has_checked_ = false;
};

}  // namespace meridian::control
