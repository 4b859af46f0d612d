#include "edge/announce/desired_announcements.h"

#include <algorithm>

#include "edge/health/health_status.h"
#include "lib/http/url/authority.h"
#include "lib/http/url/url_parts.h"

namespace meridian::edge {
namespace {

using config::RoutePreference;

bool url_has_address(std::string_view url, const SocketAddress& address) {
  const http::UrlParts parts = http::split_url(url);
  std::string_view host, port;
  if (!parts.is_bare_origin() || !http::split_authority(parts.authority, host, port)) return false;
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto ip = SocketAddress::from_ip(host, 0);
  return ip && *ip == address;
}

// Checks whether this edge may take over `address` from the dead `region`. Returns "" if it may, and
// otherwise the reason.
std::string takeover_refusal_reason(const config::EdgeConfig& config, const FleetAnnounceState& fleet,
                                    const std::string& region, const SocketAddress& address) {
  const std::string ip = address.ip();
  const auto& networks = config.announce->networks;
  if (std::none_of(networks.begin(), networks.end(),
                   [&](const Cidr& each) { return each.contains(address); }))
    return ip + " is in none of `announce.networks`";
  const bool has_listener = std::any_of(config.listen.begin(), config.listen.end(), [&](const auto& listen) {
    return listen.address.is_unspecified() && listen.address.family() == address.family();
  });
  if (!has_listener)
    return "this edge has no listener for " + ip + "; `listen` needs an address such as " +
           (address.family() == AF_INET6 ? "\"[::]:443\"" : "\":443\"");
  // Do not take over a probed address: this edge would answer the health probes meant for the dead region.
  const auto probed = fleet.probed.find(region);
  if (probed != fleet.probed.end() &&
      std::any_of(probed->second.begin(), probed->second.end(),
                  [&](const std::string& url) { return url_has_address(url, address); }))
    return "the region's edges are probed at " + ip +
           "; give them addresses of their own by `meridian edge set EDGE --address URL`";
  return {};
}

}  // namespace

FleetAnnounceState derive_announce_state(const config::EdgeConfig& config, const FleetState& fleet,
                                         const std::string& self) {
  FleetAnnounceState state;
  std::string own_region = config.region;
  HealthStatusQuery own_addresses;
  for (const wire::EdgeRecordView& edge : fleet.edges) {
    std::vector<std::string>& probed = state.probed[edge.region];
    probed.insert(probed.end(), edge.addresses.begin(), edge.addresses.end());
    if (edge.name != self) continue;
    state.is_drained = edge.is_draining;
    if (!edge.region.empty()) own_region = edge.region;
    for (const std::string& url : edge.addresses)
      own_addresses.checked_addresses.emplace_back(host_of_url(url));
  }
  const auto rank_of = [&](const std::string& region, const HealthStatusQuery& query) {
    return std::max(rank_of_region(config, fleet, region, query), health::ServiceRank::kDraining);
  };
  const health::ServiceRank own = rank_of(own_region, own_addresses);
  for (const auto& [name, region] : fleet.regions) {
    if (name == own_region) state.region_drains = region.is_drained;
    const health::ServiceRank rank = rank_of(name, {});
    state.is_failing = state.is_failing || (rank < own && !region.is_drained);
    if (region.verdict.state == wire::RegionHealthState::kDead)
      state.dead.insert(name);
    else if (rank > own)
      state.failing.insert(name);
  }
  return state;
}

DesiredBgpAnnouncements compute_bgp_announcements(const config::EdgeConfig& config,
                                                  const FleetAnnounceState& fleet) {
  DesiredBgpAnnouncements desired;
  if (!config.announce) return desired;
  const RoutePreference own = fleet.is_drained || fleet.region_drains || fleet.is_failing
                                  ? RoutePreference::kLow
                                  : RoutePreference::kNormal;
  for (const SocketAddress& address : config.announce->addresses) desired.all.push_back({address, own});
  // This edge takes over no addresses of dead regions in two cases:
  // - `health` is not configured. Any remaining health verdicts are then outdated.
  // - This edge itself is drained. The other edges of its region then take over. Draining the whole region
  //   does not prevent the takeover.
  if (!config.health || fleet.is_drained) return desired;
  for (const auto& [region, addresses] : config.stands_in_for) {
    const bool is_dead = fleet.dead.contains(region);
    if (!is_dead && !fleet.failing.contains(region)) continue;
    for (const SocketAddress& address : addresses) {
      const auto is_it = [&](const DesiredBgpAnnouncement& entry) { return entry.address == address; };
      if (std::any_of(desired.all.begin(), desired.all.end(), is_it)) continue;
      if (const std::string why = takeover_refusal_reason(config, fleet, region, address); !why.empty()) {
        desired.refused.emplace_back("cannot stand in for region ").append(region).append(": ").append(why);
        continue;
      }
      // Routers should prefer a dead region that is alive after all. A failing one has lowered its
      // preference.
      desired.all.push_back({address, is_dead ? RoutePreference::kLow : own});
    }
  }
  return desired;
}

}  // namespace meridian::edge
