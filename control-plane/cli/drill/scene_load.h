#pragma once

#include <string>
#include <vector>

#include "control-plane/cli/drill/caller.h"
#include "control-plane/cli/drill/scene.h"

namespace meridian::drill {

struct ScenarioTraffic {
  TrafficSettings load;  // without `began_ns`
  std::vector<Client> clients;
  std::vector<std::string> notes;  // for the report
};

// Returns the clients of a scene, what they request, and how they connect. The scene outlives the result.
// Fails if the access log or the lab's CA cannot be read.
[[nodiscard]] Result<ScenarioTraffic> make_scenario_traffic(const DrillScenario& scenario,
                                                            const DrillOptions& plan);

}  // namespace meridian::drill
