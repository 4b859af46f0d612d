#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/drill_budget.h"
#include "control-plane/cli/drill/drill_topology.h"
#include "control-plane/cli/drill/fleet_calls.h"
#include "control-plane/cli/drill/lab_deployment.h"
#include "control-plane/cli/drill/plan.h"
#include "control-plane/cli/drill/record.h"
#include "control-plane/cli/drill/report.h"
#include "lib/http/client.h"

namespace meridian::drill {

// The environment of a drill (a lab or a real fleet), with its fault and traffic.
struct DrillScenario {
  std::string lab;  // state folder of the lab; "" for a real fleet
  DrillTopology world;
  std::size_t region = 0;
  Fault fault = Fault::kKill;
  http::ServerEndpoint server;                    // the site to request; see Load
  std::vector<std::vector<std::string>> targets;  // request paths, per place
  // Impact limits; exceeding them stops a real fleet's drill early.
  std::optional<config::FailureDrillBudget> budget;
  std::optional<LabDeployment> setup = {};  // set only for a lab
  bool needs_clients = false;  // require the region to serve a client; see FailoverDrill::Options

  bool is_lab() const { return !lab.empty(); }
};

struct DrillObservations {
  DrillRecord record;
  ReportInputs report_inputs;
  std::optional<wire::Verdict> verdict;  // the region's health near the end of the fault; see Evidence
};

// Runs the drill and returns its measurements. The fault has ended by the time this returns.
[[nodiscard]] Result<DrillObservations> run_drill_scenario(const DrillScenario& scenario,
                                                           const DrillOptions& plan,
                                                           const ApiClientFactory& open_fleet);

}  // namespace meridian::drill
