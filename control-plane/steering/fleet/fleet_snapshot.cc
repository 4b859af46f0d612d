#include "control-plane/steering/fleet/fleet_snapshot.h"

#include <map>

#include "config/check/check_steering.h"

namespace meridian::control::steering {
namespace {

// The steering map needs one site class for each distinct `serve_from` restriction, and one for unrestricted
// sites. Check that it can hold as many as a configuration may have.
static_assert(config::kMaxRegionConstraints <= meridian::steering::kMaxClasses);

std::vector<geo::AreaId> areas_named(const std::vector<std::string>& names) {
  std::vector<geo::AreaId> ids;
  const std::span<const geo::GeoArea> areas = geo::all_areas();
  for (const std::string& name : names) {
    const geo::Country country = geo::Country::parse(name);
    for (std::size_t i = 0; i < areas.size(); ++i) {
      const bool is_in_it = !country.is_unknown() && areas[i].country == country;
      if (is_in_it || areas[i].name == name) ids.push_back(static_cast<geo::AreaId>(i));
    }
  }
  return ids;
}

Region make_steering_region(const config::FleetRegionConfig& from) {
  Region region;
  region.name = from.name;
  region.country = from.country;
  region.location = from.location;
  region.capacity = from.capacity;
  region.weight = from.weight;
  region.preferred_for_areas = areas_named(from.first_for);
  region.addresses = from.addresses;
  return region;
}

// Returns the total requests/s of all clients. If neither load nor capacities are configured, returns an
// arbitrary total; only each area's share of it is then meaningful.
double total_client_load(const config::FleetConfig& fleet) {
  constexpr double kUsualUse = 0.6;
  constexpr double kOfNoCapacity = 100;
  if (fleet.steering && fleet.steering->load > 0) return fleet.steering->load;
  double capacity = 0;
  for (const config::FleetRegionConfig& region : fleet.regions) capacity += region.capacity;
  return capacity > 0 ? capacity * kUsualUse : kOfNoCapacity;
}

}  // namespace

RegionConstraint site_region_constraint(const config::SiteConfig& site) {
  RegionConstraint constraint;
  if (site.serve_from) constraint = {site.serve_from->regions, site.serve_from->countries};
  constraint.normalize();
  return constraint;
}

SteeringSnapshot make_steering_snapshot(const config::FleetConfig& fleet) {
  SteeringSnapshot snapshot;
  for (const config::FleetRegionConfig& region : fleet.regions)
    snapshot.regions.push_back(make_steering_region(region));
  if (fleet.steering) snapshot.ttl_ms = std::int64_t{fleet.steering->ttl_s} * 1000;
  std::map<RegionConstraint, std::vector<std::string>> sites;
  for (const config::SiteConfig& site : fleet.sites) sites[site_region_constraint(site)].push_back(site.name);
  double people = 0;
  for (const geo::GeoArea& area : geo::all_areas()) people += area.users_thousands;
  for (auto& [constraint, names] : sites) {
    const auto count = static_cast<double>(names.size());
    SiteClass& each = snapshot.classes.emplace_back();
    each.region_constraint = constraint;
    each.sites = std::make_shared<const std::vector<std::string>>(std::move(names));
    const double share = total_client_load(fleet) * count / static_cast<double>(fleet.sites.size());
    for (const geo::GeoArea& area : geo::all_areas())
      each.demand.push_back(share * area.users_thousands / people);
  }
  return snapshot;
}

}  // namespace meridian::control::steering
