#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "config/fleet_config.h"
#include "lib/dns/record.h"

namespace meridian::config {

// The names of all zones in `steering`, with relative names resolved and precedence applied.
struct ZoneLayout {
  struct SteeredName {
    dns::Name name;
    std::size_t site = 0;  // an index of FleetConfig::sites
    std::string region;    // not empty: the name of the site in this region, for `region_redirect`
  };
  std::vector<dns::Name> additional_zones;
  std::vector<dns::Record> records;
  std::vector<SteeredName> steered;
};

// `config` must have been checked.
ZoneLayout zone_layout(const FleetConfig& config);

}  // namespace meridian::config
