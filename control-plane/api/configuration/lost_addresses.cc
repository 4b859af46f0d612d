#include "control-plane/api/configuration/lost_addresses.h"

#include <algorithm>
#include <format>
#include <map>
#include <utility>

#include "config/schema/edge_config.h"
#include "control-plane/api/edges/declared_address.h"

namespace meridian::control {

std::vector<std::string> lost_address_warnings(const config::FleetConfig& before,
                                               const config::FleetConfig& after,
                                               const Membership::Edges& edges) {
  std::map<std::string, const EdgeRecord*> edges_by_ip;
  for (const auto& [name, edge] : edges) {
    for (const std::string& url : edge.addresses) edges_by_ip[declared_ip_address(url).ip()] = &edge;
  }
  const auto has_edge = [&](const SocketAddress& address) { return edges_by_ip.contains(address.ip()); };
  std::vector<std::string> warnings;
  for (const config::FleetRegionConfig& region : after.regions) {
    const auto old = std::ranges::find(before.regions, region.name, &config::FleetRegionConfig::name);
    if (old == before.regions.end() || region.addresses.empty() ||
        std::ranges::any_of(region.addresses, has_edge))
      continue;
    const auto used = std::ranges::find_if(old->addresses, has_edge);
    if (used == old->addresses.end()) continue;
    std::string& text = warnings.emplace_back("no edge has one of the new addresses of region ");
    text.append(region.name).append(", and ").append(edges_by_ip.at(used->ip())->name);
    text.append(" is still at ").append(used->ip());
  }
  const auto is_served = [&](const config::FleetRegionConfig& region) {
    return std::ranges::any_of(region.addresses, has_edge) ||
           std::ranges::any_of(edges, [&](const auto& each) {
             return each.second.region == region.name && each.second.has_joined();
           });
  };
  if (warnings.empty() && after.steering && std::ranges::any_of(before.regions, is_served) &&
      std::ranges::none_of(after.regions, is_served))
    warnings.emplace_back(
        "no edge has joined any of the remaining regions, but DNS will send all clients there");
  return warnings;
}

std::vector<std::string> lost_drain_warnings(const config::FleetConfig& before,
                                             const config::FleetConfig& after,
                                             const SteeringState::Drains& drains) {
  std::vector<std::string> warnings;
  for (const config::FleetRegionConfig& old : before.regions) {
    if (!drains.contains(old.name)) continue;
    for (const config::FleetRegionConfig& region : after.regions) {
      const auto moved = std::ranges::find_first_of(region.addresses, old.addresses);
      if (moved == region.addresses.end() || drains.contains(region.name)) continue;
      std::string& text = warnings.emplace_back(moved->ip());
      text.append(" moves from the drained region ").append(old.name).append(" to ").append(region.name);
      text.append(", which is not drained, and so gets clients again");
    }
  }
  return warnings;
}

std::vector<std::string> lost_name_server_warnings(const config::FleetConfig& before,
                                                   const config::FleetConfig& after) {
  if (!before.steering || !after.steering) return {};
  std::vector<std::string> warnings;
  for (const config::NameServerConfig& old : before.steering->name_servers) {
    for (const SocketAddress& address : old.addresses) {
      const auto has_address = [&](const config::NameServerConfig& each) {
        return std::ranges::contains(each.addresses, address);
      };
      if (std::ranges::any_of(after.steering->name_servers, has_address)) continue;
      std::string& text = warnings.emplace_back("resolvers keep asking ");
      text.append(old.name).append(" at ").append(address.ip());
      text.append(
          " until the parent zone's NS and glue records have changed and expired; keep that server "
          "and its token until then");
    }
  }
  return warnings;
}

std::vector<std::string> long_ttl_warnings(const config::FleetConfig& before,
                                           const config::FleetConfig& after) {
  const auto ttl_s = [](const config::FleetConfig& each) { return each.steering ? each.steering->ttl_s : 0; };
  const std::int64_t timeout_s = config::EdgeConfig().drain_timeout_ms / 1000;
  if (!after.health || ttl_s(after) <= ttl_s(before) || std::cmp_less_equal(ttl_s(after), timeout_s))
    return {};
  return {
      std::format("clients keep an address for `steering.ttl`, but a stopping edge serves them only for its "
                  "`drain_timeout`, by default {}s; set that to {}s or more on each edge",
                  timeout_s, ttl_s(after))};
}

}  // namespace meridian::control
