#include "config/derived/probed_sites.h"

#include <algorithm>
#include <string>
#include <utility>

#include "lib/base/hash.h"

namespace meridian::config {
namespace {

// Returns the host name with which observers probe the site, or "" if its only host is "*".
std::string probed_host(const SiteConfig& site) {
  std::string below_wildcard;
  for (const HostPattern& host : site.hosts) {
    if (host.kind == HostPattern::Kind::kExact) return host.name;
    if (host.kind == HostPattern::Kind::kWildcard) below_wildcard = "meridian-probe." + host.name;
  }
  return below_wildcard;
}

}  // namespace

std::vector<std::string> serving_regions(const SiteConfig& site, const FleetConfig& fleet) {
  std::vector<std::string> names;
  if (!site.serve_from) return names;
  const auto allows = [](const auto& list, const auto& value) {
    return list.empty() || std::find(list.begin(), list.end(), value) != list.end();
  };
  for (const FleetRegionConfig& region : fleet.regions) {
    if (allows(site.serve_from->regions, region.name) && allows(site.serve_from->countries, region.country))
      names.push_back(region.name);
  }
  return names;
}

std::string host_pattern_text(const HostPattern& host) {
  if (host.kind == HostPattern::Kind::kAny) return "*";
  return host.kind == HostPattern::Kind::kWildcard ? "*." + host.name : host.name;
}

std::uint64_t site_host_hash(const HostPattern& host) {
  return hash_bytes(host.name, static_cast<std::uint64_t>(host.kind));
}

std::shared_ptr<const std::vector<health::SiteProbeSettings>> build_probed_sites(const FleetConfig& fleet) {
  std::vector<health::SiteProbeSettings> sites;
  for (const SiteConfig& site : fleet.sites) {
    health::SiteProbeSettings probed{site.name, probed_host(site), "/", serving_regions(site, fleet), {}};
    if (probed.host.empty()) continue;
    if (site.health_check && site.health_check->path.starts_with('/')) probed.path = site.health_check->path;
    if (site.outside_check.enabled && !site.outside_check.path.empty()) {
      probed.path = site.outside_check.path;
      probed.must_path_succeed = true;
    }
    if (!site.outside_check.host.empty()) probed.host = site.outside_check.host;
    for (const HostPattern& host : site.hosts) {
      probed.host_hashes.push_back(site_host_hash(host));
      probed.patterns.push_back(host_pattern_text(host));
    }
    sites.push_back(std::move(probed));
  }
  return std::make_shared<const std::vector<health::SiteProbeSettings>>(std::move(sites));
}

}  // namespace meridian::config
