#pragma once

#include <string>
#include <vector>

#include "control-plane/cli/drill/fleet_calls.h"
#include "control-plane/cli/drill/plan.h"
#include "control-plane/cli/drill/world.h"

namespace meridian::drill {

// The results of a drill, for its caller.
struct DrillResult {
  std::string text;  // the report for a terminal
  std::string json, html;
  std::vector<std::string> exceeded_limits;  // a sentence for each limit of the budget that was broken
  std::size_t inconclusive = 0;              // failures of `drill all` without a result
};

// Runs the drill of a command line in a lab, and says on standard error how it progresses.
[[nodiscard]] Result<DrillResult> run_lab_drill(const DrillOptions& plan, const ApiClientFactory& open_fleet,
                                                bool has_colours);
// The same in a real fleet, of which a region is drained. `world`: its regions and edges; see fleet_world().
[[nodiscard]] Result<DrillResult> run_drain_drill(const DrillOptions& plan, DrillTopology world,
                                                  const ApiClientFactory& open_fleet, bool has_colours);

}  // namespace meridian::drill
