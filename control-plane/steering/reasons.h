#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "control-plane/steering/snapshot.h"
#include "lib/steering/map.h"

// Explains maps to people.
namespace meridian::control::steering {

struct SkippedRegion {
  std::string region;
  std::string why;  // "is dead"
};
// The regions that are nearer to an area than one that serves it, and why its clients are not sent there.
// `map` was made from the snapshot.
std::vector<SkippedRegion> explain_skipped_regions(const SteeringMap& map, const SteeringSnapshot& now,
                                                   SteeringMap::ClassId of, geo::AreaId area,
                                                   std::string_view region);

// Clients of one area that another map sends elsewhere.
struct ClientMove {
  geo::AreaId area = 0;
  std::string from, to;
  unsigned parts = 0;  // of Map::kParts
};
// For sites of one class, which the maps may number differently.
std::vector<ClientMove> list_client_moves(const SteeringMap& before, SteeringMap::ClassId of_before,
                                          const SteeringMap& after, SteeringMap::ClassId of_after);

}  // namespace meridian::control::steering
