#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "control-plane/cli/drill/fleet_calls.h"
#include "control-plane/cli/fleet_map.h"

namespace meridian::cli {

// The effect of draining a region of a fleet, once all of its clients have moved.
struct DrainForecast {
  struct Region {
    std::string name;
    double now = 0, then = 0;                              // requests/s
    double capacity = 0;                                   // 0: no limit is known
    std::map<std::string, double> gained_by_country = {};  // requests/s of its new clients, by country
  };
  std::string region;
  std::vector<Region> regions;
  double all = 0;                    // requests/s of all clients
  double moved = 0;                  // of those who leave the region
  double moved_elsewhere = 0;        // of others, who make room
  std::int64_t min_duration_ms = 0;  // the shortest time in which all clients can move
  std::vector<std::string> caveats;  // the unknowns of the forecast
};

// An error says why the region should not be drained now: another one is lost, drains, or has no room.
// `sight`: the regions as the control plane sees them.
[[nodiscard]] Result<DrainForecast> forecast_drain(const FleetSteeringMap& fleet,
                                                   const std::vector<drill::RegionView>& views,
                                                   const std::string& region);

std::string to_text(const DrainForecast& forecast);
std::string to_json(const DrainForecast& forecast);

}  // namespace meridian::cli
