#pragma once

#include "config/fleet_config.h"
#include "config/problems.h"

namespace meridian::config {

// The largest number of different region limits among the sites.
inline constexpr std::size_t kMaxRegionConstraints = 64;

// Checks the steering settings of the document, above all that every site keeps a region.
void check_steering(const FleetConfig& config, Diagnostics& problems);
// A part of it: the names of sites in single regions.
void check_region_redirects(const FleetConfig& config, Diagnostics& problems);

}  // namespace meridian::config
