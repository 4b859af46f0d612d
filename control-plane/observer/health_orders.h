#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/fleet_config.h"
#include "lib/health/mind.h"
#include "lib/probe/node_observer.h"

namespace meridian::control {

// The settings in a fleet's document by which control nodes and name servers observe regions.
struct HealthProbeSettings {
  health::HealthCheckRules rules;
  std::map<std::string, std::vector<SocketAddress>> region_addresses;  // see config::observed_addresses()
  std::vector<std::string> origins;                                    // urls of some
  std::map<std::string, std::vector<std::string>> region_host_names = {};
  std::shared_ptr<const std::vector<health::ProbedSite>> sites = {};
};
// Returns nullopt if the document has no `health`.
std::optional<HealthProbeSettings> health_probe_settings(const config::FleetConfig& fleet);

// `reach`: which addresses edges and origins may have.
void configure_observer(const std::optional<HealthProbeSettings>& settings,
                        const std::shared_ptr<const OutboundAddressRules>& address_rules,
                        probe::NodeObserver& observer);

}  // namespace meridian::control
