#include "control-plane/steering/sites_without_region.h"

#include <algorithm>
#include <array>
#include <set>

#include "control-plane/steering/usable_addresses.h"
#include "lib/health/service_rank.h"

namespace meridian::control::steering {
namespace {

bool fails_at_all_addresses(const Region& region, std::string_view site) {
  return !site.empty() && !region.addresses.empty() &&
         std::ranges::all_of(region.addresses, [&](const SocketAddress& each) {
           return health::rank_address(region.health, region.faults, each.ip(), site) >=
                  health::ServiceRank::kImpaired;
         });
}

// Returns the sorted names of the sites that `matches` accepts. It gets an empty name for all the sites of a
// class that have no faults of their own.
template <class Predicate>
std::vector<std::string> find_sites(const SteeringSnapshot& now, const Predicate& matches) {
  std::set<std::string_view> with_faults;
  for (const Region& region : now.regions) {
    for (const wire::AddressFault& fault : region.faults) {
      if (!fault.site.empty()) with_faults.insert(fault.site);
    }
  }
  std::vector<std::string> names;
  for (const SiteClass& each : now.classes) {
    if (each.sites == nullptr) continue;
    const bool do_others_match = matches(each, {});
    if (!do_others_match && with_faults.empty()) continue;
    for (const std::string& site : *each.sites) {
      if (with_faults.contains(site) ? matches(each, site) : do_others_match) names.push_back(site);
    }
  }
  std::sort(names.begin(), names.end());
  return names;
}

}  // namespace

bool has_serving_region(const SiteClass& sites, const std::vector<Region>& regions, std::string_view site) {
  bool has_weight = false, is_available = false;
  for (const Region& region : regions) {
    if (!sites.region_constraint.allows(region.name, region.country)) continue;
    has_weight = has_weight || region.weight > 0;
    is_available = is_available || (region.health != RegionHealthState::kDead && !region.draining &&
                                    !fails_at_all_addresses(region, site));
  }
  return has_weight && is_available;
}

std::vector<std::string> find_sites_without_region(const SteeringSnapshot& now) {
  return find_sites(now, [&](const SiteClass& sites, std::string_view site) {
    return !has_serving_region(sites, now.regions, site);
  });
}

std::vector<std::string> find_sites_that_need(const Region& drained, const SteeringSnapshot& now) {
  return find_sites(now, [&](const SiteClass& sites, std::string_view site) {
    const auto rank = [&](const Region& region, int family) {
      if (region.health == RegionHealthState::kDead ||
          !sites.region_constraint.allows(region.name, region.country))
        return health::ServiceRank::kDead;
      return std::max(
          region.addresses.empty() ? health::ServiceRank::kServing : best_address_rank(region, family, site),
          health::ServiceRank::kDraining);
    };
    return std::ranges::any_of(std::array{AF_INET, AF_INET6}, [&](int family) {
      const health::ServiceRank own = rank(drained, family);
      const auto is_preferred = [&](const Region& other) {
        return other.wants_clients() || (other.is_in_reserve() && !drained.is_in_reserve());
      };
      return own < health::ServiceRank::kDead &&
             std::ranges::none_of(
                 now.regions,
                 [&](const Region& other) {
                   return rank(other, family) < own || (rank(other, family) == own && is_preferred(other));
                 });
    });
  });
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
