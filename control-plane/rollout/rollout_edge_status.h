#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/wire/report.h"
#include "lib/wire/rollout_plan.h"

namespace meridian::control {

// The part of an edge's report (lib/wire/report.h) that a roll-out needs.
struct RolloutEdgeReport {
  std::int64_t started_ms = 0;
  bool after_crash = false;
  bool draining = false;
  std::uint64_t config_version = 0;
  std::optional<wire::RejectedConfigVersion> refused;
  std::uint64_t requests = 0;
  std::uint64_t errors = 0;
  std::optional<std::uint64_t> unknown_host_requests = {};  // nullopt from an older release
  std::string lost_host = {};  // the subject of the edge's problem `host-not-served`, if it has one
  std::vector<wire::ObservedProblem> detours = {};  // the problems for which other edges fetch in its place
};

RolloutEdgeReport to_rollout_report(const wire::EdgeStatusReport& report);

// An edge of the fleet: its record in the log, and its latest report.
struct RolloutEdgeStatus {
  std::string name;
  std::string region;
  std::vector<wire::Label> labels;
  // The edge's latest report; nullopt if it has not reported since this node started.
  std::optional<RolloutEdgeReport> report;
  std::int64_t last_report_ms = 0;  // arrival time of the report, by this node's monotonic clock
  bool is_absent = false;           // the edge has not joined, or has stopped cleanly
  bool is_drained = false;          // an operator has drained the edge or its region
};

}  // namespace meridian::control
