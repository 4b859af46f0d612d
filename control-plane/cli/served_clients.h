#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/steering/world.h"
#include "lib/steering/map.h"

namespace meridian::cli {

// The service that a region gives to the selected clients.
struct RegionClientStats {
  double load = 0;  // requests/s of all clients
  double clients = 0;
  double kilometres = 0;  // of all of these together
  std::map<std::string, double> countries;
};

// By region, in the order of the world, from whose snapshot the map was made. `only`: a class of sites;
// nothing: all of them.
std::vector<RegionClientStats> client_stats_by_region(const steering::SteeringMap& map,
                                                      const control::steering::SteeringModel& world,
                                                      std::optional<steering::SteeringMap::ClassId> only);

// The countries with most clients first.
std::string countries_text(const std::map<std::string, double>& countries);

}  // namespace meridian::cli
