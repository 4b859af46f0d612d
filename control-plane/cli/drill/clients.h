#pragma once

#include <array>
#include <vector>

#include "control-plane/cli/drill/drill_topology.h"
#include "control-plane/cli/drill/record.h"

namespace meridian::drill {

// See Client::cache_phase. The phases include both extremes and the median.
inline constexpr std::array kCachePhases = {0.0, 0.25, 0.5, 0.75, 1.0};

// Returns the simulated clients of a drill, ordered by place, kind and resolver. Each place has
// new-connection clients for every resolver, and the other kinds for one resolver. Each exists per address
// family and, if the name servers are known, per cache phase.
std::vector<SimulatedClient> make_drill_clients(const DrillTopology& topology);

}  // namespace meridian::drill
