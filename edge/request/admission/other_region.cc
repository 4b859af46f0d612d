#include "edge/request/admission/other_region.h"

#include <algorithm>

namespace meridian::edge {
namespace {

// Returns true if the region serves any share of the area's traffic. Any share counts, because DNS splits an
// area among regions by the resolver's network, so the client's address does not tell which region it was
// given.
bool serves_area(const steering::SteeringMap& map, steering::SteeringMap::ClassId of, geo::AreaId area,
                 std::string_view region) {
  const auto shares = map.region_shares(of, area);
  return std::any_of(shares.begin(), shares.end(), [&](const steering::RegionTrafficShare& share) {
    return map.regions()[share.region].name == region;
  });
}

// Returns true if the region serves the client's area or, if only the country is known, any area in that
// country.
bool serves_client_location(const steering::SteeringMap& map, steering::SteeringMap::ClassId of,
                            const ClientSteeringInfo& client, std::string_view region) {
  if (client.place.coordinates) return serves_area(map, of, client.area, region);
  const std::span<const geo::GeoArea> areas = geo::all_areas();
  for (std::size_t i = 0; i < areas.size(); ++i) {
    if (areas[i].country == client.place.country && serves_area(map, of, static_cast<geo::AreaId>(i), region))
      return true;
  }
  return false;
}

}  // namespace

std::string_view redirect_target_region(const RegionSteeringState& now, const config::EdgeConfig& edge,
                                        const config::SiteConfig& site, const ClientSteeringInfo& client) {
  if (edge.region.empty()) return {};
  steering::RegionConstraint constraint;
  if (site.serve_from) constraint = {site.serve_from->regions, site.serve_from->countries};
  // Check each candidate region against this edge's configuration. The steering map may have been built from
  // a different configuration version.
  const auto may_serve = [&](std::string_view region) {
    const auto known = edge.fleet_regions.find(region);
    return known != edge.fleet_regions.end() && constraint.allows(region, known->second) &&
           now.accepts_clients(region, edge.region, edge.health.has_value()) &&
           !(edge.health && now.has_site_fault(region, site.name));
  };
  if (const std::string_view by_hand = client.place.region; !by_hand.empty() && may_serve(by_hand))
    return by_hand == edge.region ? std::string_view() : by_hand;
  if (client.place.country.is_unknown() && !client.place.coordinates) return {};
  const std::optional<steering::SteeringMap::ClassId> of = now.map->find_site_class(constraint);
  if (!of || serves_client_location(*now.map, *of, client, edge.region)) return {};
  const std::uint16_t chosen =
      now.map->region_for_client(*of, client.area, steering::network_hash(client.address));
  const std::string_view region = now.map->regions()[chosen].name;
  return may_serve(region) ? region : std::string_view();
}

}  // namespace meridian::edge
