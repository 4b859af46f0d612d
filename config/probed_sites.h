#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "config/fleet_config.h"
#include "lib/health/probed_site.h"

namespace meridian::config {

// Identifies a site by one of its hosts. Anybody can probe an edge, so its answer does not list host names.
std::uint64_t site_host_hash(const HostPattern& host);

// Returns the sites of a fleet as observers request them. A site whose only host is "*" is left out.
std::shared_ptr<const std::vector<health::ProbedSite>> probed_sites(const FleetConfig& fleet);

}  // namespace meridian::config
