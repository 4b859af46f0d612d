#include "control-plane/api/fleet_problems.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <numeric>

namespace meridian::control {
namespace {

using Kind = FleetProblem::Kind;
using Presence = EdgeReports::Liveness;

// Below this many requests per second, the error rate of a region or site is not significant.
constexpr double kMinRequests = 1;
constexpr double kMaxRegionErrors = 0.01;
constexpr double kMaxSiteErrors = 0.05;
constexpr double kMaxLoad = 0.9;

struct ProblemLabels {
  std::string_view name;
  std::string_view runbook;  // section name in docs/runbooks
};
ProblemLabels problem_labels(const FleetProblem& problem) {
  switch (problem.kind) {
    case Kind::kRegionDead:
      return {"region-dead", "MeridianRegionDead"};
    case Kind::kRegionIll:
      return {"region-ill", "MeridianRegionIll"};
    case Kind::kEdgesUnreachable:
      return {"edges-gone", "MeridianRegionLosesEdges"};
    case Kind::kNoCommands:
      return {"no-commands", "MeridianNoCommands"};
    case Kind::kRegionErrors:
      return {"region-errors", "MeridianEdgeFaults"};
    case Kind::kSiteErrors:
      return {"site-errors",
              problem.is_caused_by_origin ? "MeridianSiteWithoutOrigin" : "MeridianEdgeFaults"};
    case Kind::kEdgesLate:
      return {"edges-late", "MeridianPurgesLate"};
    case Kind::kEdgeBusy:
      return {"edge-busy", "MeridianHitsSlow"};
    case Kind::kRolloutHalted:
      return {"rollout-halted", "MeridianRolloutStopped"};
  }
  return {};
}

// Records when a region's unreachable edges stopped reporting. `since_ms` is the earliest of their last
// report times.
struct Silence {
  std::int64_t since_ms = INT64_MAX;
  // True if an unreachable edge of the region has never sent this control node a report.
  bool has_unheard = false;
};
std::map<std::string, Silence> silences(const ProblemDetectionInput& view) {
  std::map<std::string, Silence> found;
  for (const auto& [name, edge] : view.state.membership().edges()) {
    if (view.reports.edge_liveness(edge, view.now_ms) != Presence::kUnreachable) continue;
    Silence& silence = found[view.regions.contains(edge.region) ? edge.region : "other"];
    const EdgeReports::EdgeStatus* const known = view.reports.find(name);
    if (known == nullptr) {
      silence.has_unheard = true;
    } else {
      silence.since_ms = std::min(silence.since_ms, known->received_wall_ms);
    }
  }
  return found;
}

std::uint64_t joined_edges(const RegionTotals& sum) {
  static_assert(static_cast<std::size_t>(Presence::kNotJoined) == 0);
  return std::accumulate(sum.edges.begin() + 1, sum.edges.end(), std::uint64_t{0});
}

void check_region(const std::string& name, const RegionTotals& sum, const ProblemDetectionInput& view,
                  std::vector<FleetProblem>& to) {
  const auto edges = [&sum](Presence presence) { return sum.edges[static_cast<std::size_t>(presence)]; };
  const std::uint64_t joined = joined_edges(sum);
  const VerdictRecord* const kept = current_region_verdict(name, sum, view.state, view.has_health);
  if (kept != nullptr && kept->verdict.state != wire::RegionHealthState::kUp) {
    const bool is_dead = kept->verdict.state == wire::RegionHealthState::kDead;
    to.push_back({.kind = is_dead ? Kind::kRegionDead : Kind::kRegionIll,
                  .subject = name,
                  .began_ms = kept->since_ms});
  }
  if (edges(Presence::kUnreachable) > 0)
    to.push_back({.kind = Kind::kEdgesUnreachable,
                  .subject = name,
                  .edges = edges(Presence::kUnreachable),
                  .total_edges = joined});
  if (edges(Presence::kLate) > 0)
    to.push_back(
        {.kind = Kind::kEdgesLate, .subject = name, .edges = edges(Presence::kLate), .total_edges = joined});
  const double errors = sum.requests_per_s >= kMinRequests ? sum.errors_per_s / sum.requests_per_s : 0;
  if (errors >= kMaxRegionErrors)
    to.push_back({.kind = Kind::kRegionErrors, .subject = name, .share = errors});
  const double load = static_cast<double>(sum.highest_load_permille) / 1000;
  if (load >= kMaxLoad) to.push_back({.kind = Kind::kEdgeBusy, .subject = name, .share = load});
}

// Returns the fraction of requests that failed at the edge or the origin. Client errors do not count.
double error_rate(const wire::SiteRequestCounters& counts) {
  return counts.requests == 0 ? 0
                              : static_cast<double>(counts.edge_errors + counts.origin_errors) /
                                    static_cast<double>(counts.requests);
}

void check_sites(const SiteTrafficHistory& sites, std::vector<FleetProblem>& to) {
  const double min_requests = kMinRequests * static_cast<double>(sites.recent_traffic_window_ms()) / 1000;
  sites.for_each_recently_active_site([&](const std::string& site, const wire::SiteRequestCounters& counts) {
    const double share = error_rate(counts);
    if (static_cast<double>(counts.requests) < min_requests || share < kMaxSiteErrors) return;
    FleetProblem& problem =
        to.emplace_back(FleetProblem{.kind = Kind::kSiteErrors, .subject = site, .share = share});
    problem.is_caused_by_origin = counts.origin_errors >= counts.edge_errors;
    problem.began_ms = sites.condition_streak_start_ms(
        site, [](const wire::SiteRequestCounters& step) { return error_rate(step) >= kMaxSiteErrors; });
    problem.predates_observation = !problem.began_ms;
  });
}

}  // namespace

double problem_severity(const FleetProblem& problem) {
  switch (problem.kind) {
    case Kind::kRegionDead:
      return 100;
    case Kind::kRegionIll:
      return 70;
    case Kind::kEdgesUnreachable:
      return 50 + 40 * static_cast<double>(problem.edges) /
                      static_cast<double>(std::max<std::uint64_t>(problem.total_edges, 1));
    case Kind::kNoCommands:
      return 65;
    case Kind::kRegionErrors:
      return 60 + 30 * problem.share;
    case Kind::kSiteErrors:
      return 55 + 30 * problem.share;
    case Kind::kEdgesLate:
      return 45;
    case Kind::kEdgeBusy:
      return 40;
    case Kind::kRolloutHalted:
      return 30;
  }
  return 0;
}

void write_problem_json(const FleetProblem& problem, wire::JsonWriter& to) {
  const ProblemLabels words = problem_labels(problem);
  std::array<char, 32> share{};
  std::snprintf(share.data(), share.size(), "%.4f", problem.share);
  to.begin_object().key("kind").string(words.name).key("subject").string(problem.subject);
  if (problem.total_edges > 0) to.key("edges").number(problem.edges).key("of").number(problem.total_edges);
  if (problem.share > 0) to.key("share").raw_json(share.data());
  if (problem.kind == Kind::kSiteErrors) to.key("by").string(problem.is_caused_by_origin ? "origin" : "edge");
  to.key("since_ms").integer(problem.since_ms).key("before").boolean(problem.predates_observation);
  to.key("urgent")
      .boolean(problem_severity(problem) >= kUrgent)
      .key("runbook")
      .string(words.runbook)
      .end_object();
}

const VerdictRecord* current_region_verdict(const std::string& region, const RegionTotals& sum,
                                            const ClusterState& state, bool has_health) {
  return has_health && joined_edges(sum) > 0 ? state.region_health_verdicts().find(region) : nullptr;
}

std::vector<FleetProblem> detect_fleet_problems(const ProblemDetectionInput& view) {
  std::vector<FleetProblem> found;
  for (const auto& [name, sum] : view.regions) check_region(name, sum, view, found);
  check_sites(view.sites, found);
  if (!view.is_current) found.push_back({.kind = Kind::kNoCommands});
  const wire::Rollout* const rollout = view.state.config_history().current_fleet_config().rollout();
  if (rollout != nullptr && rollout->is_halted) found.push_back({.kind = Kind::kRolloutHalted});
  const bool has_gone = std::any_of(found.begin(), found.end(), [](const FleetProblem& each) {
    return each.kind == Kind::kEdgesUnreachable;
  });
  const auto silent = has_gone ? silences(view) : std::map<std::string, Silence>();
  for (FleetProblem& problem : found) {
    const auto silence = silent.find(problem.subject);
    if (problem.kind == Kind::kEdgesUnreachable && silence != silent.end() && !silence->second.has_unheard)
      problem.began_ms = silence->second.since_ms;
  }
  std::stable_sort(found.begin(), found.end(), [](const FleetProblem& a, const FleetProblem& b) {
    return problem_severity(a) > problem_severity(b);
  });
  return found;
}

void ProblemStartTimes::assign_start_times(std::vector<FleetProblem>& problems, std::int64_t wall_ms) {
  for (FleetProblem& problem : problems) {
    const auto [at, is_new] = begins_.try_emplace({problem.kind, problem.subject});
    StartTime& begin = at->second;
    if (is_new) begin = {wall_ms, !has_checked_ || problem.predates_observation, wall_ms};
    // Prefer the problem's start time from the cluster log or an edge report to the time at which this node
    // first noticed the problem.
    if (problem.began_ms) begin = {*problem.began_ms, false, wall_ms};
    begin.seen_ms = wall_ms;
    problem.since_ms = begin.since_ms;
    problem.predates_observation = begin.was_before;
  }
  std::erase_if(begins_, [wall_ms](const auto& each) { return each.second.seen_ms < wall_ms - kGapMs; });
  has_checked_ = true;
}

}  // namespace meridian::control
