#include "control-plane/problems/fleet_diagnosis.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <utility>

#include "control-plane/problems/reported_problems.h"

namespace meridian::control {
namespace {

bool has_unreported_failures(const ReportingEdge& edge) {
  const wire::EdgeStatusReport& report = *edge.report;
  return report.checks && report.checks->failed > 0 &&
         std::none_of(report.problems.begin(), report.problems.end(), is_from_outside_check);
}

bool affects_every_site(const FleetProblem& problem) {
  return problem.sites.empty() && problem.is_critical() && !problem.is(wire::ProblemKind::kHostNotServed) &&
         !problem.is(wire::ProblemKind::kNoCommands);
}

}  // namespace

std::string_view name_of(FleetCondition condition) {
  constexpr std::array<std::string_view, 3> kNames = {"ok", "problems", "unknown"};
  return kNames[static_cast<std::size_t>(condition)];
}

FleetCondition FleetDiagnosis::condition() const {
  if (std::any_of(problems.begin(), problems.end(),
                  [](const FleetProblem& each) { return !each.is_notice(); }))
    return FleetCondition::kProblems;
  return missing_evidence.empty() ? FleetCondition::kOk : FleetCondition::kUnknown;
}

wire::OutsideCheckTotals sum_outside_checks(const std::vector<ReportingEdge>& edges) {
  wire::OutsideCheckTotals sum;
  for (const ReportingEdge& edge : edges) {
    const wire::OutsideCheckTotals checks = edge.report->checks.value_or(wire::OutsideCheckTotals());
    sum.passed += checks.passed;
    sum.failed += checks.failed;
    sum.pending += checks.pending;
  }
  return sum;
}

std::string describe_missing_evidence(const std::vector<ReportingEdge>& edges, bool has_configuration) {
  const auto any_edge = [&edges](auto predicate) {
    return std::any_of(edges.begin(), edges.end(), predicate);
  };
  if (edges.empty()) return "No edge reports to this control node.";
  if (!any_edge([](const ReportingEdge& edge) { return edge.report->checks.has_value(); })) {
    if (!has_configuration) return "The fleet has no configuration yet, so no site is checked.";
    return any_edge([](const ReportingEdge& edge) { return edge.report->sent_ms > 0; })
               ? "No edge runs outside checks: they are turned off, all edges are drained, or there is no "
                 "host to check."
               : "The edges run a release that has no outside checks.";
  }
  const wire::OutsideCheckTotals sum = sum_outside_checks(edges);
  if (any_edge(has_unreported_failures) || (sum.failed > 0 && sum.passed == 0))
    return "Outside checks have failed, and the cause is not known yet.";
  if (sum.passed == 0 && sum.pending == 0) return "The fleet has no host that can be checked.";
  if (sum.pending > sum.passed) {
    return "Most outside checks have no result yet. If that lasts, declare the edges' addresses with "
           "`meridian edge set NAME --address URL`.";
  }
  return {};
}

FleetDiagnosis limit_diagnosis_to_sites(const FleetDiagnosis& fleet,
                                        const std::function<bool(const std::string&)>& is_wanted,
                                        bool shows_fleet) {
  FleetDiagnosis part{{}, fleet.missing_evidence, fleet.checks, {}};
  if (shows_fleet) part.name_servers = fleet.name_servers;
  // This total would reveal that other sites fail. Failed checks of the wanted sites appear as problems.
  if (!shows_fleet) part.checks.failed = 0;
  for (const FleetProblem& problem : fleet.problems) {
    std::set<std::string> sites;
    std::copy_if(problem.sites.begin(), problem.sites.end(), std::inserter(sites, sites.end()), is_wanted);
    if (!sites.empty()) {
      FleetProblem& shown = part.problems.emplace_back(problem);
      // The figures may concern the other sites.
      if (!shows_fleet && sites.size() < problem.sites.size()) shown.detail = shown.remedy = {};
      shown.sites = std::move(sites);
    } else if (affects_every_site(problem) && shows_fleet) {
      part.problems.push_back(problem);
    } else if (affects_every_site(problem)) {
      part.missing_evidence = "The fleet has a problem that this token may not see.";
    }
  }
  return part;
}

void write_diagnosis_members(const FleetDiagnosis& diagnosis, std::string_view list_name,
                             std::size_t max_problems, wire::JsonWriter& to) {
  const FleetCondition condition = diagnosis.condition();
  to.key("status").string(name_of(condition));
  if (condition == FleetCondition::kUnknown) to.key("why").string(diagnosis.missing_evidence);
  to.key("checks").begin_object().key("passed").number(diagnosis.checks.passed);
  to.key("failed")
      .number(diagnosis.checks.failed)
      .key("pending")
      .number(diagnosis.checks.pending)
      .end_object();
  to.key("found").number(diagnosis.problems.size()).key(list_name).begin_array();
  for (std::size_t i = 0; i < std::min(diagnosis.problems.size(), max_problems); ++i)
    write_problem_json(diagnosis.problems[i], to);
  to.end_array().key("name_servers").begin_array();
  for (const NameServerStatus& server : diagnosis.name_servers) {
    to.begin_object().key("name").string(server.name);
    to.key("address").string(server.addresses.empty() ? std::string() : server.addresses.front());
    to.key("state").string(name_of(server.state)).key("since_ms").integer(server.since_ms).end_object();
  }
  to.end_array();
}

}  // namespace meridian::control
