#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/steering/steering_model.h"
#include "lib/steering/map.h"

namespace meridian::cli {

// The load and client statistics of one region under a steering map.
struct RegionClientStats {
  double load = 0;  // requests/s for all sites
  double clients = 0;
  double kilometres = 0;  // sum of the selected clients' distances, weighted by their load
  std::map<std::string, double> countries;
};

// Returns the statistics of each region, in the order of world.regions(). `world` and `map` must come from
// the same steering snapshot. `only` selects one site class (the sites with the same region constraint);
// nullopt selects all sites.
std::vector<RegionClientStats> client_stats_by_region(const steering::SteeringMap& map,
                                                      const control::steering::SteeringModel& world,
                                                      std::optional<steering::SteeringMap::ClassId> only);

// Lists the countries in descending order of clients.
std::string format_top_countries(const std::map<std::string, double>& countries);

}  // namespace meridian::cli
