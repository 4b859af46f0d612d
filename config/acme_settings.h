#pragma once

#include <string>
#include <vector>

#include "config/edge_config.h"
#include "lib/acme/settings.h"

namespace meridian::config {

// Converts `acme` to the settings of lib/acme. The names are the hosts of the sites, and their names in these
// regions, as far as an authority can certify them.
acme::Settings acme_settings(const AcmeConfig& config, const std::vector<SiteConfig>& sites,
                             const std::vector<std::string>& regions);

}  // namespace meridian::config
