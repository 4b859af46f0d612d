#pragma once

#include <string>
#include <vector>

#include "control-plane/cli/drill/drill_topology.h"
#include "lib/wire/json.h"

namespace meridian::drill {

// Builds the drill topology for a real fleet, with this machine as the only client location.
//
// `regions` hold their DNS addresses as unnamed edges. `edges` is the API's edge list. `name_servers` are the
// resolvers to use, as "192.0.2.53" or "192.0.2.53:5353"; if empty, this machine's.
[[nodiscard]] Result<DrillTopology> topology_from_fleet(std::vector<Region> regions,
                                                        const std::vector<wire::Json>& edges,
                                                        const std::vector<std::string>& name_servers);

}  // namespace meridian::drill
