#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/drill_budget.h"
#include "control-plane/cli/drill/fleet_calls.h"
#include "control-plane/cli/drill/plan.h"
#include "control-plane/cli/drill/record.h"
#include "control-plane/cli/drill/report.h"
#include "control-plane/cli/drill/setup.h"
#include "control-plane/cli/drill/world.h"
#include "lib/http/client.h"

namespace meridian::drill {

// Where a drill takes place, and what happens there.
struct DrillScenario {
  std::string lab;  // state folder of the lab; "": a real fleet
  DrillTopology world;
  std::size_t region = 0;
  Fault fault = Fault::kKill;
  http::ServerEndpoint server;                    // see Load
  std::vector<std::vector<std::string>> targets;  // by place
  std::optional<config::DrillBudget> budget;      // ends the drill of a real fleet early
  std::optional<LabDeployment> setup = {};        // of a lab
  bool needs_clients = false;                     // see Drill::Parts

  bool is_lab() const { return !lab.empty(); }
};

struct DrillObservations {
  DrillRecord record;
  ReportInputs report_inputs;
  std::optional<wire::Verdict> verdict;  // see Evidence
};

// The drill itself. The fault ends at the latest when this returns.
[[nodiscard]] Result<DrillObservations> run_scenario(const DrillScenario& scenario, const DrillOptions& plan,
                                                     const ApiClientFactory& open_fleet);

}  // namespace meridian::drill
