#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "control-plane/api/site_history.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "control-plane/cluster/region_totals.h"
#include "lib/wire/json.h"

namespace meridian::control {

// A problem detected in the fleet, for display to operators.
struct FleetProblem {
  enum class Kind : std::uint8_t {
    kRegionDead,        // the fleet's health verdict on the region is `dead`
    kRegionIll,         // the fleet's health verdict on the region is `ill`
    kEdgesUnreachable,  // some edges of a region have stopped reporting to this node
    kNoCommands,        // this control node cannot append to the cluster log
    kRegionErrors,      // high error rate in a region
    kSiteErrors,        // high error rate for a site
    kEdgesLate,         // edges of a region have not applied the newest purges
    kEdgeBusy,          // a region's busiest edge is near capacity
    kRolloutHalted,     // a halted configuration rollout awaits a decision
  };
  Kind kind = Kind::kNoCommands;
  std::string subject = {};  // name of the affected region or site
  std::uint64_t edges = 0;   // number of affected edges, out of `of` joined edges in the region
  std::uint64_t total_edges = 0;
  // Error rate for kRegionErrors and kSiteErrors; fraction of edge capacity in use for kEdgeBusy.
  double share = 0;
  bool is_caused_by_origin = false;           // true if most of the site's errors come from its origins
  std::optional<std::int64_t> began_ms = {};  // start time, if the log or the reports provide it
  bool predates_observation = false;          // true if the problem began before this node started observing
  std::int64_t since_ms = 0;                  // start time to display; set by ProblemStartTimes
  bool operator==(const FleetProblem&) const = default;
};

// Returns the severity, from 0 to 100. At kUrgent or above, users are affected or soon will be.
double problem_severity(const FleetProblem& problem);
inline constexpr double kUrgent = 60;
void write_problem_json(const FleetProblem& problem, wire::JsonWriter& to);

// The inputs from which detect_fleet_problems() finds the fleet's problems.
struct ProblemDetectionInput {
  const ClusterState& state;
  bool is_current = false;  // true if this node's cluster log is up to date, so that it accepts commands
  bool has_health = false;  // true if the fleet configuration has a `health` section
  const std::map<std::string, RegionTotals>& regions;
  const EdgeReports& reports;
  const SiteTrafficHistory& sites;
  std::int64_t now_ms = 0;
};
// Returns the current health verdict on a region, or nullptr if the region has never been down. Also returns
// nullptr if the region is not being probed, because any stored verdict may then be stale.
const VerdictRecord* current_region_verdict(const std::string& region, const RegionTotals& sum,
                                            const ClusterState& state, bool has_health);
// Returns the fleet's current problems, most severe first. Leaves `since_ms` unset.
std::vector<FleetProblem> detect_fleet_problems(const ProblemDetectionInput& view);

// Records when each fleet problem began. A problem that recurs within a minute keeps its start time, so that
// a value flapping around its threshold is not reported as new each time. A problem present at the first
// check is marked as having begun earlier.
class ProblemStartTimes {
 public:
  static constexpr std::int64_t kGapMs = 60'000;
  void assign_start_times(std::vector<FleetProblem>& problems, std::int64_t wall_ms);

 private:
  struct StartTime {
    std::int64_t since_ms = 0;
    bool was_before = false;
    std::int64_t seen_ms = 0;
  };
  std::map<std::pair<FleetProblem::Kind, std::string>, StartTime> begins_;
  bool has_checked_ = false;
};

}  // namespace meridian::control
