#pragma once

#include <memory>
#include <string>
#include <vector>

#include "config/schema/dns_config.h"
#include "control-plane/dns/zone.h"
#include "control-plane/observer/health_probe_settings.h"
#include "control-plane/steering/snapshot.h"
#include "lib/geo/locator.h"
#include "lib/probe/host_filter.h"
#include "tests/health/faults/client_oracle.h"

namespace meridian::faults {

// The fleet configuration of a schedule, and the settings that the programs derive from it.
struct FleetDocument {
  std::string text;
  std::shared_ptr<const config::FleetZoneConfig> zone;
  std::shared_ptr<const control::steering::SteeringSnapshot> steering;
  control::HealthProbeSettings probes;
  probe::HostFilter hosts;
};
// Parses each distinct text only once. An outdated document lacks Site::kNews.
const FleetDocument& fleet_document(const Schedule& schedule, bool is_outdated = false);
// Returns the addresses that an edge declares when it joins.
std::vector<std::string> edge_urls(const Topology& fleet, HostId edge);

// Returns GeoIP data with one network of clients in the country of each region.
const std::shared_ptr<const geo::GeoLocator>& client_locations();
std::vector<Answer> look_up_all_clients(const name_server::Zone& zone, const Schedule& schedule);

}  // namespace meridian::faults
