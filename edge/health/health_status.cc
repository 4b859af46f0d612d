#include "edge/health/health_status.h"

#include <algorithm>
#include <ranges>

#include "lib/http/url/authority.h"
#include "lib/http/url/url_parts.h"
#include "lib/steering/map.h"
#include "lib/wire/stopped_edge_label.h"

namespace meridian::edge {
namespace {

bool may_serve_site(const config::SiteConfig* site, std::string_view region, geo::Country country) {
  if (site == nullptr || !site->serve_from) return true;
  return steering::RegionConstraint{site->serve_from->regions, site->serve_from->countries}.allows(region,
                                                                                                   country);
}

// Returns the region's addresses that health probes check. Faults in a health verdict refer to these
// addresses.
std::vector<std::string> probed_hosts(const config::EdgeConfig& config, const std::string& name,
                                      const FleetState::Region& region) {
  std::vector<std::string> hosts;
  if (const auto found = config.region_host_names.find(name); found != config.region_host_names.end())
    hosts = found->second;
  if (const auto found = config.region_addresses.find(name); found != config.region_addresses.end()) {
    for (const SocketAddress& address : found->second) hosts.push_back(address.ip());
  }
  return hosts.empty() ? region.edge_hosts : hosts;
}

bool can_take_clients(const config::EdgeConfig& config, const wire::EdgeRecordView& other) {
  return other.name != (config.peers ? config.peers->self : config.name) && other.has_joined &&
         !other.is_draining;
}

// Returns true if `other` can take the clients of an address that it shares with `self`.
bool is_running_sibling(const config::EdgeConfig& config, const wire::EdgeRecordView& self,
                        const wire::EdgeRecordView& other) {
  return other.region == self.region && can_take_clients(config, other) &&
         !std::ranges::contains(other.labels | std::views::keys, wire::kStoppedEdgeLabel);
}

bool is_region_drained(const FleetState& fleet, const std::string& name) {
  const auto found = fleet.regions.find(name);
  return found != fleet.regions.end() && found->second.is_drained;
}

HealthStatus status_of_rank(const FleetState::Region& region, health::ServiceRank rank) {
  if (region.is_drained) return HealthStatus::kRegionDrained;
  if (region.verdict.state == wire::RegionHealthState::kDead) return HealthStatus::kRegionDead;
  if (region.verdict.state == wire::RegionHealthState::kIll) return HealthStatus::kRegionIll;
  return rank == health::ServiceRank::kSiteFailing ? HealthStatus::kSiteFailing
                                                   : HealthStatus::kAddressFailing;
}

}  // namespace

std::string_view health_status_text(HealthStatus status) {
  switch (status) {
    case HealthStatus::kServing:
      return "ok";
    case HealthStatus::kLastResort:
      return "ok: no other region is healthy";
    case HealthStatus::kNoSites:
      return "edge has no configuration yet";
    case HealthStatus::kEdgeDraining:
      return "edge is draining";
    case HealthStatus::kRegionDrained:
      return "region is drained";
    case HealthStatus::kRegionIll:
      return "region is ill";
    case HealthStatus::kRegionDead:
      return "region is dead";
    case HealthStatus::kAddressFailing:
      return "address is failing or draining";
    case HealthStatus::kSiteFailing:
      return "site is failing in this region";
    case HealthStatus::kSiteNotAllowed:
      return "site is not served from this region";
  }
  return {};
}

health::ServiceRank rank_of_region(const config::EdgeConfig& config, const FleetState& fleet,
                                   const std::string& name, const HealthStatusQuery& query) {
  const auto region = fleet.regions.find(name);
  // After `health` is removed, outdated verdicts remain in the control plane's log.
  if (region == fleet.regions.end() || !config.health) return health::ServiceRank::kServing;
  std::vector<std::string> hosts = probed_hosts(config, name, region->second);
  const auto asked = std::ranges::find_first_of(query.checked_addresses, hosts);
  if (asked != query.checked_addresses.end()) hosts = {*asked};
  const wire::RegionHealthVerdict& verdict = region->second.verdict;
  if (query.site != nullptr) return health::best_rank(verdict, hosts, query.site->name);
  if (config.sites.empty() || verdict.faults.size() < config.sites.size())
    return health::best_rank(verdict, hosts, "");
  // An address at which every site fails serves nobody.
  return std::ranges::min(config.sites | std::views::transform([&](const config::SiteConfig& site) {
                            return health::best_rank(verdict, hosts, site.name);
                          }));
}

HealthStatus health_status(const config::EdgeConfig& config, const FleetState& fleet,
                           const HealthStatusQuery& query) {
  if (config.sites.empty()) return HealthStatus::kNoSites;
  const wire::EdgeRecordView* const self = fleet.find_edge(config.peers ? config.peers->self : config.name);
  // The clients of a balancer's last edge leave by DNS, and need that edge until they have.
  const bool is_last_target =
      query.is_edge_only && self != nullptr && query.is_stopping && !has_other_edge_in_region(config, fleet);
  if ((query.is_stopping && !is_last_target) || (self != nullptr && self->is_draining))
    return HealthStatus::kEdgeDraining;
  if (query.is_edge_only) return HealthStatus::kServing;
  const auto own = config.fleet_regions.find(config.region);
  const geo::Country own_country = own == config.fleet_regions.end() ? geo::Country() : own->second;
  if (!config.fleet_regions.empty() && !may_serve_site(query.site, config.region, own_country))
    return HealthStatus::kSiteNotAllowed;

  const health::ServiceRank rank = rank_of_region(config, fleet, config.region, query);
  const bool is_drained = is_region_drained(fleet, config.region);
  if (rank == health::ServiceRank::kServing && !is_drained) return HealthStatus::kServing;
  // Fail only if clients have a better address, so that DNS always has somewhere to send them.
  HealthStatusQuery anywhere = query;
  anywhere.checked_addresses.clear();
  for (const auto& [region, country] : config.fleet_regions) {
    if (!may_serve_site(query.site, region, country) || is_region_drained(fleet, region)) continue;
    const health::ServiceRank other = rank_of_region(config, fleet, region, anywhere);
    if (other < rank || (is_drained && other == rank && other != health::ServiceRank::kDead))
      return status_of_rank(fleet.regions.find(config.region)->second, rank);
  }
  return HealthStatus::kLastResort;
}

bool has_failed_over(const config::EdgeConfig& config, const FleetState& fleet,
                     const std::string& local_address, const config::SiteConfig* site) {
  HealthStatusQuery query{.site = site, .checked_addresses = {local_address}};
  // Behind NAT, the verdicts name a declared address.
  for (const wire::EdgeRecordView& edge : fleet.edges) {
    if (edge.name != (config.peers ? config.peers->self : config.name)) continue;
    for (const std::string& url : edge.addresses) {
      if (wire::family_index(host_of_url(url)) == wire::family_index(local_address))
        query.checked_addresses.emplace_back(host_of_url(url));
    }
  }
  return rank_of_region(config, fleet, config.region, query) >= health::ServiceRank::kImpaired &&
         !is_healthy(health_status(config, fleet, query));
}

bool has_site_fault(const config::EdgeConfig& config, const FleetState& fleet, const std::string& site) {
  const auto own = fleet.regions.find(config.region);
  return config.health && own != fleet.regions.end() &&
         std::ranges::count(own->second.verdict.faults, site, &wire::AddressFault::site) > 0;
}

bool has_own_dns_address(const config::EdgeConfig& config, const FleetState& fleet) {
  const auto self = std::ranges::find(fleet.edges, config.peers ? config.peers->self : config.name,
                                      &wire::EdgeRecordView::name);
  if (!config.health || self == fleet.edges.end() || !fleet.regions.contains(self->region)) return false;
  const auto has_host = [](const wire::EdgeRecordView& edge, std::string_view host) {
    return std::ranges::count(edge.addresses, host, host_of_url) > 0;
  };
  std::vector<std::string> own = probed_hosts(config, self->region, fleet.regions.at(self->region));
  if (own.empty()) return false;
  std::erase_if(own, [&](const std::string& host) { return !has_host(*self, host); });
  return std::ranges::none_of(fleet.edges, [&](const wire::EdgeRecordView& other) {
    const auto is_shared = [&](const std::string& host) { return has_host(other, host); };
    return is_running_sibling(config, *self, other) && (own.empty() || std::ranges::any_of(own, is_shared));
  });
}

bool can_withdraw_from_dns(const config::EdgeConfig& config, const FleetState& fleet) {
  return has_own_dns_address(config, fleet) &&
         std::ranges::any_of(fleet.edges, [&](const auto& other) { return can_take_clients(config, other); });
}

bool has_other_edge_in_region(const config::EdgeConfig& config, const FleetState& fleet) {
  const wire::EdgeRecordView* const self = fleet.find_edge(config.peers ? config.peers->self : config.name);
  return self != nullptr && std::ranges::any_of(fleet.edges, [&](const wire::EdgeRecordView& other) {
           return is_running_sibling(config, *self, other);
         });
}

bool has_serving_successor(const config::EdgeConfig& config, const FleetState& fleet) {
  return std::ranges::any_of(fleet.edges, [&](const wire::EdgeRecordView& other) {
    return can_take_clients(config, other) &&
           fleet.rank_of_edge(other.name, {}) == health::ServiceRank::kServing;
  });
}

std::string_view host_of_url(std::string_view url) {
  std::string_view host, port;
  if (!http::split_authority(http::split_url(url).authority, host, port)) return {};
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

}  // namespace meridian::edge
