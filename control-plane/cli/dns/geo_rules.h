#pragma once

#include <compare>
#include <cstddef>
#include <string>
#include <vector>

#include "control-plane/steering/snapshot.h"
#include "control-plane/steering/world.h"

// Translates the steering map into the locations that DNS providers know. Pure functions.
namespace meridian::cli::dns_export {

struct RegionShare {
  std::string region;
  unsigned weight = 1;  // 1 to 100
  auto operator<=>(const RegionShare&) const = default;
};
// Regions that share clients by weight, as long as one of them is healthy.
using RegionPool = std::vector<RegionShare>;
// Pools in the order of failover. Never empty.
using FailoverChain = std::vector<RegionPool>;

// A US state, a country, a continent, or with all members empty the default.
struct GeoRule {
  std::string continent;
  std::string country;
  std::string state;
  FailoverChain chain;

  // 0 for a state, up to 3 for the default.
  int breadth() const { return !state.empty() ? 0 : !country.empty() ? 1 : !continent.empty() ? 2 : 3; }
};

// Route 53's quota of geolocation records with the same name and type.
inline constexpr std::size_t kMaxGeoRules = 100;

// The rules for the sites of one class of the map: the narrowest first, the default last. A location has a
// rule only if it differs from the one around it. `map` must have been made from the world's snapshot.
std::vector<GeoRule> geo_rules(const control::steering::SteeringModel& world,
                               const steering::SteeringMap& map, steering::SteeringMap::ClassId of,
                               std::vector<std::string>& warnings);

// The chain that begins with this region and goes on to its nearest neighbours that the fence allows.
FailoverChain failover_chain_from(const control::steering::SteeringModel& world,
                                  const steering::RegionConstraint& constraint,
                                  const control::steering::Region& first);

}  // namespace meridian::cli::dns_export
