#pragma once

#include <string>
#include <vector>

#include "control-plane/cli/drill/world.h"
#include "lib/wire/json.h"

namespace meridian::drill {

// A real fleet as a drill sees it from one place, this machine.
//
// `regions`: with the addresses that DNS gives for them, as edges without a name. `edges`: as the API lists
// them. `name_servers`: whom clients ask, as "192.0.2.53" or "192.0.2.53:5353"; none: those of this machine.
[[nodiscard]] Result<DrillTopology> topology_from_fleet(std::vector<Region> regions,
                                                        const std::vector<wire::Json>& edges,
                                                        const std::vector<std::string>& name_servers);

}  // namespace meridian::drill
