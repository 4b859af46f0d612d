#include "config/fleet/origin_addresses.h"

#include <algorithm>

#include "config/check/check_parts.h"
#include "config/derived/forward_auth.h"
#include "config/fleet/destination.h"
#include "config/fleet/site_resources.h"
#include "config/yaml/yaml_reader.h"
#include "lib/net/socket/unix_socket.h"

namespace meridian::config {

bool is_loopback(const SocketAddress& address) {
  static const auto v4 = Cidr::parse("127.0.0.0/8");
  static const auto v6 = Cidr::parse("::1");
  return v4->contains(address) || v6->contains(address);
}

std::shared_ptr<const OutboundAddressRules> origin_address_rules(const SocketAddress& listen,
                                                                 const std::vector<Cidr>& allowed) {
  return std::make_shared<const OutboundAddressRules>(OutboundAddressRules::Options{
      .allows_loopback = is_loopback(listen), .allowed = allowed, .own = {listen}});
}

std::shared_ptr<const OutboundAddressRules> origin_address_rules(const EdgeConfig& local) {
  OutboundAddressRules::Options options;
  options.allowed = local.allow_origins;
  options.sockets = local.allow_origin_sockets;
  options.allows_loopback = std::all_of(local.listen.begin(), local.listen.end(),
                                        [](const ListenConfig& each) { return is_loopback(each.address); });
  for (const ListenConfig& each : local.listen) options.own.push_back(each.address);
  if (local.admin.address.is_valid()) options.own.push_back(local.admin.address);
  std::vector<SocketAddress> peers;
  for (const RegionConfig& region : local.regions) {
    for (const PeerConfig& edge : region.edges) peers.push_back(edge.address);
  }
  if (local.peers && local.peers->listen.is_valid()) peers.push_back(local.peers->listen);
  return std::make_shared<const OutboundAddressRules>(std::move(options), std::move(peers));
}

std::shared_ptr<const OutboundAddressRules> site_address_rules(
    const SiteConfig& site, const std::shared_ptr<const OutboundAddressRules>& of_edge) {
  if (of_edge == nullptr || !site.confine) return of_edge;
  return std::make_shared<const OutboundAddressRules>(of_edge->confined_to(site.confine->networks));
}

namespace {

// Calls `fn(site, url, path)` for each destination whose key is `url`: origins and forward authentication
// services. Key sets and redirects are checked only when the edge connects.
template <class Fn>
void for_each_server_url(const std::vector<SiteConfig>& sites, const Fn& fn) {
  for (std::size_t i = 0; i < sites.size(); ++i) {
    for (const ResourceUse& use : find_resource_uses(sites[i], {Reach::kDestination})) {
      if (!use.key.ends_with(".url")) continue;
      const auto service = use.key.starts_with("require.") ? parse_forward_auth_url(use.value) : std::nullopt;
      fn(sites[i], service ? service->server : use.value,
         config_path_with_index("sites", i).append(".").append(use.path));
    }
  }
}

}  // namespace

void check_origin_sockets(const std::vector<SiteConfig>& sites, const OutboundAddressRules& rules,
                          Diagnostics& problems) {
  for_each_server_url(sites, [&](const SiteConfig&, const std::string& url, const std::string& path) {
    const std::string_view socket = unix_socket_path(url);
    if (socket.empty() || rules.allows_unix_socket(socket)) return;
    problems.add_error(path, "found " + quote_for_error_message(url) +
                                 "; add its path to `allow_origin_sockets` in this edge's own file");
  });
}

void check_origin_addresses(const std::vector<SiteConfig>& sites, const OutboundAddressRules& rules,
                            Diagnostics& problems) {
  for_each_server_url(sites, [&](const SiteConfig& site, const std::string& url, const std::string& path) {
    const SocketAddress address = Destination(url).address;
    if (!address.is_valid()) return;
    if (site.confine && !is_public_or_listed(address, site.confine->networks)) {
      return problems.add_error(path, "found " + quote_for_error_message(url) +
                                          ", which is neither public nor in the site's `confine.networks`");
    }
    const std::string_view refusal = rules.refusal_reason(address);
    if (refusal.empty()) return;
    problems.add_error(
        path, "found " + quote_for_error_message(url) + ", which " + std::string(refusal) +
                  "; use another address, or add this one to `allow_origins` in this program's own file");
  });
}

Result<void> check_origin_addresses(const std::vector<SiteConfig>& sites, const OutboundAddressRules& rules,
                                    const std::string& name) {
  Diagnostics problems(name);
  check_origin_addresses(sites, rules, problems);
  if (!problems.empty()) return to_config_failure(problems);
  return {};
}

}  // namespace meridian::config
