#pragma once

#include <compare>
#include <cstddef>
#include <string>
#include <vector>

#include "control-plane/steering/snapshot.h"
#include "control-plane/steering/steering_model.h"

// Translates the steering map into the locations that DNS providers know. Pure functions.
namespace meridian::cli::dns_export {

struct WeightedRegion {
  std::string region;
  unsigned weight = 1;  // this region's relative weight within its RegionPool, from 1 to 100
  auto operator<=>(const WeightedRegion&) const = default;
};
// Regions that share clients by weight, as long as at least one of them is healthy.
using RegionPool = std::vector<WeightedRegion>;
// Region pools in failover order. Never empty.
using FailoverChain = std::vector<RegionPool>;

// The failover chain for one location: a US state, a country, a continent, or the default if all three are
// empty.
struct GeoDnsRule {
  std::string continent;
  std::string country;
  std::string state;
  FailoverChain chain;

  // Returns 0 for a state, 1 for a country, 2 for a continent and 3 for the default rule.
  int geographic_breadth() const {
    return !state.empty() ? 0 : !country.empty() ? 1 : !continent.empty() ? 2 : 3;
  }
};

// Route 53's quota of geolocation records with the same name and type.
inline constexpr std::size_t kMaxGeoRules = 100;

// Converts the steering map into DNS geolocation rules for the site class `of` (the sites with the same
// region constraint). Rules are ordered from the narrowest location to the default.
//
// A location gets a rule only if its failover chain differs from that of the enclosing location. `map` must
// come from the same steering snapshot as `world`.
std::vector<GeoDnsRule> build_geo_rules(const control::steering::SteeringModel& world,
                                        const steering::SteeringMap& map, steering::SteeringMap::ClassId of,
                                        std::vector<std::string>& warnings);

// Returns the DNS failover order that starts with region `first` and continues with its nearest regions. Uses
// only fallback regions that `constraint` allows.
FailoverChain build_failover_chain(const control::steering::SteeringModel& world,
                                   const steering::RegionConstraint& constraint,
                                   const control::steering::Region& first);

}  // namespace meridian::cli::dns_export
