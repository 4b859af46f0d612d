#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/schema/drill_budget.h"
#include "control-plane/drill/analysis/record.h"
#include "control-plane/drill/environment/drill_topology.h"
#include "control-plane/drill/environment/fleet_calls.h"
#include "control-plane/drill/environment/lab_deployment.h"
#include "control-plane/drill/plan.h"
#include "control-plane/drill/report/report.h"
#include "lib/http/endpoints/client.h"

namespace meridian::drill {

// The environment of a drill (a lab or a real fleet), with its fault and traffic.
struct DrillScenario {
  std::string lab;  // state folder of the lab; "" for a real fleet
  DrillTopology world;
  std::size_t region = 0;
  Fault fault = Fault::kKill;
  http::ServerEndpoint server;                    // the site to request; see TrafficSettings::servers
  std::vector<std::vector<std::string>> targets;  // request paths for each client location

  // Impact limits; exceeding them stops a real fleet's drill early.
  std::optional<config::FailureDrillBudget> budget;
  std::optional<LabDeployment> setup = {};  // what runs in each region of the lab; nullopt for a real fleet
  bool needs_clients = false;  // if true, skip the fault when `region` serves none of the simulated clients

  bool runs_in_lab() const { return !lab.empty(); }
};

struct DrillObservations {
  DrillMeasurements record;
  DrillReportInputs report_inputs;
  // The health of the faulty regions near the end of the fault; see FaultEvidence::verdict.
  std::map<std::string, std::optional<wire::RegionHealthVerdict>> verdicts;
  std::vector<std::string> problems;  // see FaultEvidence::problems
  std::vector<std::string> lab_warnings;
  std::vector<std::string> unsettled_regions;  // just before the fault; see fetch_unsettled_regions()
  bool was_interrupted = false;
};

// Runs the drill and returns its measurements. The fault has ended by the time this returns.
[[nodiscard]] Result<DrillObservations> run_drill_scenario(const DrillScenario& scenario,
                                                           const DrillOptions& plan,
                                                           const ApiClientFactory& open_fleet);

}  // namespace meridian::drill
