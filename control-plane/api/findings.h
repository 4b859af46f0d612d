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
#include "control-plane/cluster/region_sums.h"
#include "lib/wire/json.h"

namespace meridian::control {

// Something that is wrong with the fleet.
struct FleetProblem {
  enum class Kind : std::uint8_t {
    kRegionDead,        // by the verdict of the other regions
    kRegionIll,         // the same
    kEdgesUnreachable,  // edges of a region send no reports to this node
    kNoCommands,        // this node takes no commands
    kRegionErrors,      // of all answers in a region
    kSiteErrors,        // of all answers of a site
    kEdgesLate,         // edges of a region have not applied the newest purges
    kEdgeBusy,          // the busiest edge of a region
    kRolloutHalted,     // a version of the configuration waits for a decision
  };
  Kind kind = Kind::kNoCommands;
  std::string subject = {};  // the region, or the site
  std::uint64_t edges = 0;   // so many, of all that have joined there
  std::uint64_t of = 0;
  double share = 0;                           // of answers that are errors, or of an edge's capacity
  bool is_of_origin = false;                  // most of a site's errors are its origins'
  std::optional<std::int64_t> began_ms = {};  // if the finding has its own start time
  bool was_before = false;                    // the problem began before this node could see it
  std::int64_t since_ms = 0;                  // see FindingTimes
  bool operator==(const FleetProblem&) const = default;
};

// The severity, from 0 to 100. From kUrgent on users are affected, or will be soon.
double problem_severity(const FleetProblem& finding);
inline constexpr double kUrgent = 60;
void write(const FleetProblem& finding, wire::JsonWriter& to);

// The inputs from which findings are computed.
struct FleetView {
  const ClusterState& state;
  bool is_current = false;  // this node takes commands
  bool has_health = false;  // the fleet's document has `health`
  const std::map<std::string, RegionTotals>& regions;
  const EdgeReports& reports;
  const SiteHistory& sites;
  std::int64_t now_ms = 0;
};
// The verdict in force on a region; nullptr: it was never lost, or the region is not observed, so that the
// verdict may be out of date.
const VerdictRecord* current_verdict(const std::string& region, const RegionTotals& sum,
                                     const ClusterState& state, bool has_health);
// Worst first, and without `since_ms`.
std::vector<FleetProblem> detect_problems(const FleetView& view);

// Records when each finding began. A finding that recurs within a minute keeps its start time, so that a
// number near its limit does not make a new finding each time. A finding that is present at the first check
// is marked as having begun earlier.
class ProblemStartTimes {
 public:
  static constexpr std::int64_t kGapMs = 60'000;
  void assign_start_times(std::vector<FleetProblem>& findings, std::int64_t wall_ms);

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
