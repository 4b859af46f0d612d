#pragma once

#include <string>
#include <vector>

#include "config/schema/fleet_config.h"
#include "control-plane/log/membership.h"
#include "control-plane/log/steering_state.h"

namespace meridian::control {

// Returns a warning for each region whose `addresses` lead to one of its edges before a change, and to none
// after it, and one if no region with an edge remains.
std::vector<std::string> lost_address_warnings(const config::FleetConfig& before,
                                               const config::FleetConfig& after,
                                               const Membership::Edges& edges);

// Returns a warning for each drained region that has an address which the change gives to an undrained one.
std::vector<std::string> lost_drain_warnings(const config::FleetConfig& before,
                                             const config::FleetConfig& after,
                                             const SteeringState::Drains& drains);

// Returns a warning for each address that leaves `steering.name_servers`, because resolvers still use it.
std::vector<std::string> lost_name_server_warnings(const config::FleetConfig& before,
                                                   const config::FleetConfig& after);

// Returns a warning if the change lets clients keep an address for longer than a stopping edge serves by
// default.
std::vector<std::string> long_ttl_warnings(const config::FleetConfig& before,
                                           const config::FleetConfig& after);

}  // namespace meridian::control
