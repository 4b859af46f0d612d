#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "control-plane/steering/snapshot.h"
#include "lib/steering/map.h"

// A region that is nearer to the clients than the one that serves them. `why` tells operators why the
// steering map skipped it.
namespace meridian::control::steering {

struct SkippedRegion {
  std::string region;
  std::string why;  // reason text, such as "is dead"
};
// Explains why `map` sends clients in `area` to `region`: returns each nearer region with the reason why it
// is not used. `map` must have been computed from `now`.
std::vector<SkippedRegion> explain_skipped_regions(const SteeringMap& map, const SteeringSnapshot& now,
                                                   SteeringMap::ClassId of, geo::AreaId area,
                                                   std::string_view region);

// Clients of one area that a new map sends to a different region.
struct ClientRegionChange {
  geo::AreaId area = 0;
  std::string from, to;
  unsigned parts = 0;  // share of the area's clients, out of SteeringMap::kParts
};
// Returns the differences between two maps for one class of sites, whose ID may differ between the maps.
std::vector<ClientRegionChange> list_client_moves(const SteeringMap& before, SteeringMap::ClassId of_before,
                                                  const SteeringMap& after, SteeringMap::ClassId of_after);

}  // namespace meridian::control::steering
