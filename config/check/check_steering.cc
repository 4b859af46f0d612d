#include "config/check/check_steering.h"

#include <algorithm>
#include <set>

#include "config/check/check_parts.h"
#include "config/fleet/flattening.h"
#include "lib/base/work_budget.h"
#include "lib/geo/areas.h"

namespace meridian::config {
namespace {

bool allows(const ServeFromConfig& from, const FleetRegionConfig& region) {
  const auto has = [](const auto& list, const auto& value) {
    return list.empty() || std::find(list.begin(), list.end(), value) != list.end();
  };
  return has(from.regions, region.name) && has(from.countries, region.country);
}

void check_serve_from(const FleetConfig& config, const ServeFromConfig& from, const std::string& path,
                      Diagnostics& problems) {
  if (!spend_work(16 * (from.regions.size() + from.countries.size()) * config.regions.size(),
                  "checking `serve_from`"))
    return;
  bool names_are_right = true;
  for (std::size_t i = 0; i < from.regions.size(); ++i) {
    const auto is_it = [&](const FleetRegionConfig& region) { return region.name == from.regions[i]; };
    if (std::any_of(config.regions.begin(), config.regions.end(), is_it)) continue;
    problems.add_invalid_value(config_path_with_index(path + ".regions", i),
                               quote_for_error_message(from.regions[i]), "the name of a region in `regions`");
    names_are_right = false;
  }
  for (std::size_t i = 0; i < from.countries.size(); ++i) {
    if (!from.countries[i].is_unknown()) continue;
    problems.add_invalid_value(config_path_with_index(path + ".countries", i),
                               quote_for_error_message(kUnknown), "the country of a region");
    names_are_right = false;
  }
  if (!names_are_right) return;
  std::size_t allowed = 0, resting = 0;
  for (const FleetRegionConfig& region : config.regions) {
    allowed += allows(from, region) ? 1 : 0;
    resting += allows(from, region) && region.weight == 0 ? 1 : 0;
  }
  if (allowed == 0) {
    problems.add_error(
        path,
        "leaves the site without a region; allowed: `regions` and `countries` that at least one "
        "region fits, with its `country`");
  } else if (allowed == resting) {
    problems.add_error(path, "leaves the site without a region, because those that fit have the weight 0");
  } else if (from.next && allowed == 1) {
    problems.add_error(path + ".next", "needs a second region that may serve the site");
  }
}

void check_sites(const FleetConfig& config, Diagnostics& problems) {
  std::set<std::string> constraints;
  for (std::size_t i = 0; i < config.sites.size(); ++i) {
    if (!config.sites[i].serve_from) continue;
    const ServeFromConfig& from = *config.sites[i].serve_from;
    const std::string path = config_path_with_index("sites", i) + ".serve_from";
    check_serve_from(config, from, path, problems);
    constraints.insert(detail::config_value_to_text(Texts{}, from.regions) +
                       detail::config_value_to_text(Countries{}, from.countries));
    if (constraints.size() == kMaxRegionConstraints + 1) {
      problems.add_error(path, "exceeds the number of different region limits that sites may have: " +
                                   std::to_string(kMaxRegionConstraints));
    }
  }
}

void check_first_for(const FleetRegionConfig& region, const std::string& path, Diagnostics& problems) {
  for (std::size_t i = 0; i < region.first_for.size(); ++i) {
    const std::string& name = region.first_for[i];
    if (!geo::Country::parse(name).is_unknown() || geo::find_area(name)) continue;
    problems.add_invalid_value(config_path_with_index(path + ".first_for", i), quote_for_error_message(name),
                               "a country such as DE, or an area as `meridian map show --areas` lists them");
  }
}

void check_host_names(const FleetConfig& config, const FleetRegionConfig& region, const std::string& path,
                      Diagnostics& problems) {
  const bool has_zone = config.steering && !config.steering->zone.empty();
  if (!has_zone && region.stand_in.empty()) return;
  for (std::size_t i = 0; i < region.listed_addresses.size(); ++i) {
    const std::string& text = region.listed_addresses[i];
    if (SocketAddress::from_ip(text, 0)) continue;
    problems.add_invalid_value(
        config_path_with_index(path + ".addresses", i), "the host name " + quote_for_error_message(text),
        has_zone ? "an IP address, because meridian-dns answers for `steering.zone` with addresses; "
                   "host names work without `zone`, with `meridian dns export`"
                 : "an IP address, because `stand_in` announces it by BGP");
  }
}

bool has_family(const FleetRegionConfig& region, int family) {
  return std::any_of(region.addresses.begin(), region.addresses.end(),
                     [&](const SocketAddress& address) { return address.family() == family; });
}

// Checks that if one region has an IPv4 (or IPv6) address, all regions have one. Otherwise some DNS queries
// would get a negative answer, which a resolver caches for all its clients.
void check_families(const FleetConfig& config, Diagnostics& problems) {
  for (const auto& [family, name] : {std::pair(AF_INET, "IPv4"), std::pair(AF_INET6, "IPv6")}) {
    const auto has_one = [of = family](const FleetRegionConfig& region) { return has_family(region, of); };
    if (std::none_of(config.regions.begin(), config.regions.end(), has_one)) continue;
    for (std::size_t i = 0; i < config.regions.size(); ++i) {
      if (has_one(config.regions[i]) || config.regions[i].addresses.empty()) continue;
      problems.add_error(config_path_with_index("regions", i) + ".addresses",
                         std::string("lacks an ") + name + " address, which other regions have; allowed: " +
                             name + " addresses for all regions or for none");
    }
  }
}

}  // namespace

void check_steering(const FleetConfig& config, Diagnostics& problems) {
  check_sites(config, problems);
  check_families(config, problems);
  check_region_redirects(config, problems);
  for (std::size_t i = 0; i < config.regions.size(); ++i) {
    const FleetRegionConfig& region = config.regions[i];
    const std::string path = config_path_with_index("regions", i);
    check_first_for(region, path, problems);
    check_host_names(config, region, path, problems);
    if (!config.steering) continue;
    if (region.country.is_unknown() && !region.location)
      problems.add_error(
          path, "needs `country` or `location`, so that `steering` can send the nearest clients there");
    if (region.listed_addresses.empty())
      problems.add_error(path, "needs `addresses`, so that `steering` can send clients there");
  }
  if (!config.steering) return;
  const auto rests = [](const FleetRegionConfig& region) { return region.weight == 0; };
  if (std::all_of(config.regions.begin(), config.regions.end(), rests))
    problems.add_error("steering", "needs a region in `regions` with a weight above 0");
}

}  // namespace meridian::config
