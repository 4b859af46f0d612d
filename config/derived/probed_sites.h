#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "config/schema/fleet_config.h"
#include "lib/health/probed_site.h"

namespace meridian::config {

// Returns the pattern as it is written in `hosts`.
std::string host_pattern_text(const HostPattern& host);

// Returns a hash that identifies a site by one of its hosts. Anybody can probe an edge, so probe responses
// list these hashes instead of host names.
std::uint64_t site_host_hash(const HostPattern& host);

// Returns the host, path and regions that observers use to probe each site. Omits sites whose only host is
// "*".
std::shared_ptr<const std::vector<health::SiteProbeSettings>> build_probed_sites(const FleetConfig& fleet);

// Returns the regions that the site's `serve_from` allows, or an empty list if the site has none.
std::vector<std::string> serving_regions(const SiteConfig& site, const FleetConfig& fleet);

}  // namespace meridian::config
