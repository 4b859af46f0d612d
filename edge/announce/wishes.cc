#include "edge/announce/wishes.h"

#include <algorithm>

#include "lib/http/authority.h"

namespace meridian::edge {
namespace {

using config::Preference;

bool is_at(std::string_view url, const SocketAddress& address) {
  const std::size_t mark = url.find("://");
  if (mark == std::string_view::npos) return false;
  std::string_view authority = url.substr(mark + 3), host, port;
  if (authority.ends_with('/')) authority.remove_suffix(1);
  if (!http::split_authority(authority, host, port)) return false;
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto ip = SocketAddress::from_ip(host, 0);
  return ip && *ip == address;
}

// Why this edge must not announce an address of a dead region; empty: it may.
std::string refusal(const config::EdgeConfig& config, const FleetNews& news, const std::string& region,
                    const SocketAddress& address) {
  const std::string ip = address.ip();
  const auto& networks = config.announce->networks;
  if (std::none_of(networks.begin(), networks.end(),
                   [&](const Cidr& each) { return each.contains(address); }))
    return ip + " is in none of `announce.networks`";
  const bool has_listener = std::any_of(config.listen.begin(), config.listen.end(), [&](const auto& listen) {
    return listen.address.is_any() && listen.address.family() == address.family();
  });
  if (!has_listener)
    return "this edge has no listener for " + ip + "; `listen` needs an address such as " +
           (address.family() == AF_INET6 ? "\"[::]:443\"" : "\":443\"");
  // This edge would get the questions itself, and answer them in place of the dead region.
  const auto probed = news.probed.find(region);
  if (probed != news.probed.end() && std::any_of(probed->second.begin(), probed->second.end(),
                                                 [&](const std::string& url) { return is_at(url, address); }))
    return "the region's edges are probed at " + ip +
           "; give them addresses of their own by `meridian edge set EDGE --address URL`";
  return {};
}

}  // namespace

Wishes wishes_of(const config::EdgeConfig& config, const FleetNews& news) {
  Wishes wishes;
  if (!config.announce) return wishes;
  const Preference own = news.is_drained || news.region_drains ? Preference::kLow : Preference::kNormal;
  for (const SocketAddress& address : config.announce->addresses) wishes.all.push_back({address, own});
  // Earlier verdicts do not count without `health`. For a drained edge the others of its region stand in;
  // when the whole region drains there is nobody else.
  if (!config.health || news.is_drained) return wishes;
  for (const auto& [region, addresses] : config.stands_in_for) {
    if (!news.dead.contains(region)) continue;
    for (const SocketAddress& address : addresses) {
      const auto is_it = [&](const Wish& wish) { return wish.address == address; };
      if (std::any_of(wishes.all.begin(), wishes.all.end(), is_it)) continue;
      if (const std::string why = refusal(config, news, region, address); !why.empty()) {
        wishes.refused.emplace_back("cannot stand in for region ").append(region).append(": ").append(why);
        continue;
      }
      // If the region is not dead after all, routers prefer it.
      wishes.all.push_back({address, Preference::kLow});
    }
  }
  return wishes;
}

}  // namespace meridian::edge
