#include "control-plane/steering/sites_without_region.h"

#include <algorithm>

namespace meridian::control::steering {

bool has_serving_region(const SiteClass& sites, const std::vector<Region>& regions) {
  bool has_weight = false, is_available = false;
  for (const Region& region : regions) {
    if (!sites.region_constraint.allows(region.name, region.country)) continue;
    has_weight = has_weight || region.weight > 0;
    is_available = is_available || (region.health != RegionHealthState::kDead && !region.draining);
  }
  return has_weight && is_available;
}

std::vector<std::string> find_sites_without_region(const SteeringSnapshot& now) {
  std::vector<std::string> names;
  for (const SiteClass& each : now.classes) {
    if (each.sites != nullptr && !has_serving_region(each, now.regions))
      names.insert(names.end(), each.sites->begin(), each.sites->end());
  }
  std::sort(names.begin(), names.end());
  return names;
}

std::vector<std::string> find_sites_without_region(SteeringSnapshot now, std::string_view lost_region) {
  for (Region& region : now.regions) region.draining = region.draining || region.name == lost_region;
  return find_sites_without_region(now);
}

std::string describe_sites_without_region(const std::vector<std::string>& sites) {
  constexpr std::size_t kMaxNamed = 20;
  std::string text =
      std::to_string(sites.size()) + (sites.size() == 1 ? " site" : " sites") + " would have no region";
  for (std::size_t i = 0; i < std::min(sites.size(), kMaxNamed); ++i)
    text.append(i == 0 ? ": " : ", ").append(sites[i]);
  return sites.size() > kMaxNamed ? text + " and " + std::to_string(sites.size() - kMaxNamed) + " more"
                                  : text;
}

}  // namespace meridian::control::steering
