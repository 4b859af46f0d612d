#pragma once

#include <vector>

#include "config/edge_config.h"
#include "lib/geo/keeper.h"

namespace meridian::config {

// The sources of client locations in this configuration. Valid while the configuration is.
geo::DatabaseReloader::Sources geo_sources(const GeoConfig& files, const std::vector<PlaceConfig>& places);

}  // namespace meridian::config
