#pragma once

#include <string>
#include <vector>

#include "config/edge_config.h"
#include "lib/geo/keeper.h"
#include "lib/stats/registry.h"

namespace meridian::edge {

// The geolocation sources of an edge's configuration, with their warnings and metrics. Main thread only.
class GeoDatabases {
 public:
  // Reads all files before it returns. `on_change` gets the first locator inside this call, and later ones on
  // the main loop.
  GeoDatabases(EventLoop& main_loop, const config::EdgeConfig& config, geo::Keeper::Take on_change,
               geo::Keeper::Say say);

  // Changed files are read in the background.
  void reload(const config::EdgeConfig& config);
  const std::vector<geo::Keeper::File>& files() const { return keeper_.files(); }
  void report(stats::Scrape& to) const;

 private:
  void warn_if_missing(const config::EdgeConfig& config) const;

  const geo::Keeper::Say say_;
  geo::Keeper keeper_;
};

// Returns a warning for each unusable database file, and one if sites need locations that no source provides.
std::vector<std::string> geo_warnings(const config::EdgeConfig& config);

}  // namespace meridian::edge
