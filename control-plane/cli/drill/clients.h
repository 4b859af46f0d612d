#pragma once

#include <array>
#include <vector>

#include "control-plane/cli/drill/drill_topology.h"
#include "control-plane/cli/drill/record.h"

namespace meridian::drill {

// The simulated offsets of a client's DNS cache refresh within the TTL: both extremes and the quartiles. See
// SimulatedClient::cache_phase.
inline constexpr std::array kCachePhases = {0.0, 0.25, 0.5, 0.75, 1.0};

// Returns the simulated clients of a drill, ordered by location, ClientKind and DNS resolver. Each location
// has:
// - kNewConnection clients for each of its resolvers.
// - kKeepAlive and kStaleDns clients for one resolver.
//
// Each client is repeated per address family. If the name servers are known, clients other than kStaleDns are
// also repeated per entry of kCachePhases.
std::vector<SimulatedClient> make_drill_clients(const DrillTopology& topology);

}  // namespace meridian::drill
