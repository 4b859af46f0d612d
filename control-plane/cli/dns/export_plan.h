#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "config/fleet_config.h"
#include "control-plane/cli/dns/geo_rules.h"
#include "lib/base/result.h"

// The records that a fleet needs at a DNS provider, in a form that is the same for all providers. Names are
// in lower case and have no trailing dot.
namespace meridian::cli::dns_export {

struct ExportSettings {
  std::string zone;
  std::string site;  // empty: all sites
  bool uses_https = true;
  std::uint16_t port = 443;
  bool shares_checks = false;  // health checks ask for the region, and not for each site
};

struct SteeredName {
  std::string name;  // may begin with "*."
  std::vector<GeoRule> rules;
};

struct SitePlan {
  std::string name;
  std::string check_host;  // a host of the site in the zone; never a wildcard
  std::string check_path;
  std::vector<std::string> regions;  // all that may serve the site
  std::vector<SteeredName> names;
};

struct RegionAddresses {
  std::vector<std::string> v4, v6, host_names;
};

struct ExportPlan {
  ExportSettings settings;
  std::uint32_t ttl_s = 0;
  std::map<std::string, RegionAddresses> regions;
  std::vector<SitePlan> sites;  // never empty
  std::vector<std::string> warnings;

  // Whether some region of the site has addresses of this kind, and whether all have.
  using AddressKind = std::vector<std::string> RegionAddresses::*;
  bool any_region_has(const SitePlan& site, AddressKind kind) const;
  bool all_regions_have(const SitePlan& site, AddressKind kind) const;
};

// `healthy`: the fleet's snapshot without verdicts and drains, which reach a provider by its health checks.
[[nodiscard]] Result<ExportPlan> plan_export(const config::FleetConfig& fleet,
                                             control::steering::SteeringSnapshot healthy,
                                             const ExportSettings& settings);

struct WeightedValue {
  std::string region;
  std::string value;    // an IP address or a host name
  unsigned weight = 1;  // 1 to 100
};
// Spreads the weight of each region over its addresses of these kinds. Each value occurs once.
std::vector<WeightedValue> weighted_values(const ExportPlan& plan, const RegionPool& pool,
                                           const std::vector<ExportPlan::AddressKind>& kinds);

// Returns a DNS label of at most 40 characters: the start of `hint`, and a hash of `identity`.
std::string hashed_label(std::string_view hint, std::string_view identity);

Failure export_error(std::string sentence);

}  // namespace meridian::cli::dns_export
