#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/problems/fleet_problem.h"
#include "control-plane/problems/name_server_roster.h"
#include "control-plane/problems/reporting_edge.h"
#include "lib/wire/observed_problem.h"

namespace meridian::control {

enum class FleetCondition : std::uint8_t { kOk, kProblems, kUnknown };
std::string_view name_of(FleetCondition condition);

// The problems of the fleet, or of some of its sites, and the evidence for the absence of others.
struct FleetDiagnosis {
  std::vector<FleetProblem> problems = {};  // worst first
  // A sentence that says why a list without problems proves nothing; empty if it does.
  std::string missing_evidence = {};
  wire::OutsideCheckTotals checks = {};
  std::vector<NameServerStatus> name_servers = {};

  // Notices do not count as problems here, because they affect no user.
  FleetCondition condition() const;
};

// Returns the sum over the edges.
wire::OutsideCheckTotals sum_outside_checks(const std::vector<ReportingEdge>& edges);
// Returns the value of FleetDiagnosis::missing_evidence for a node that has heard from all running edges.
std::string describe_missing_evidence(const std::vector<ReportingEdge>& edges, bool has_configuration);

// Returns the part of `fleet` that concerns the sites that `is_wanted` accepts. A critical problem that
// belongs to no site affects all of them. Unless `shows_fleet`, such a problem only makes the condition
// unknown, and the name servers are left out.
FleetDiagnosis limit_diagnosis_to_sites(const FleetDiagnosis& fleet,
                                        const std::function<bool(const std::string&)>& is_wanted,
                                        bool shows_fleet);

// Writes "status", "why", "checks", "found" and "name_servers" into an open JSON object, and the first
// `max_problems` problems as its member `list_name`.
void write_diagnosis_members(const FleetDiagnosis& diagnosis, std::string_view list_name,
                             std::size_t max_problems, wire::JsonWriter& to);

}  // namespace meridian::control
