#include "deploy/lab/packet_filter.h"

#include <algorithm>
#include <string>
#include <vector>

#include "deploy/lab/command_tokenizer.h"

namespace meridian::lab {
namespace {

using config::NetworkFault;

std::vector<const LabService*> servers_at(const LabLayout& layout, std::size_t region,
                                          NetworkFault::Servers at) {
  switch (at) {
    case NetworkFault::Servers::kEdges:
      return layout.find_services(ServiceRole::kEdge, region);
    case NetworkFault::Servers::kFirstEdge:
      return {layout.find_services(ServiceRole::kEdge, region).front()};
    case NetworkFault::Servers::kNameServers:
      return layout.find_services(ServiceRole::kNameServer, region);
    case NetworkFault::Servers::kControl:
      return layout.find_services(ServiceRole::kControl, region);
    case NetworkFault::Servers::kOrigins:
      return layout.find_services(ServiceRole::kOrigin, region);
    case NetworkFault::Servers::kAll:
      break;
  }
  return {};
}

std::vector<const LabService*> servers_named(const LabLayout& layout, std::string_view name) {
  if (name == "origins") return layout.find_services(ServiceRole::kOrigin);
  if (name == "control") return layout.find_services(ServiceRole::kControl);
  if (name == "name-servers") return layout.find_services(ServiceRole::kNameServer);
  return {};
}

}  // namespace

Result<PacketFilter> PacketFilter::create(const LabLayout& layout, std::size_t region, NetworkFault fault) {
  PacketFilter filter(region, std::move(fault));
  for (const LabService* server : servers_at(layout, region, filter.fault_.at))
    filter.own_servers_.emplace(region, server->host);
  if (filter.fault_.at != NetworkFault::Servers::kAll && filter.own_servers_.empty())
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                "at: " + layout.network_names[region] + " has no such server");
  for (const std::string& name : filter.fault_.towards) {
    const std::vector<const LabService*> servers = servers_named(layout, name);
    for (const LabService* server : servers)
      filter.peer_servers_.emplace(server->network_index, server->host);
    bool is_known = !servers.empty() || name == "regions" || name == "clients";
    std::string expected = "one of clients, regions, origins, control, name-servers";
    for (std::size_t i = 0; i < layout.network_names.size(); ++i) {
      if (i == region) continue;
      expected.append(", ").append(layout.network_names[i]);
      if (name != layout.network_names[i] && name != (layout.is_region_network(i) ? "regions" : "clients"))
        continue;
      filter.peer_networks_.insert(i);
      is_known = true;
    }
    if (!is_known) return unexpected_word_error("towards=" + name, expected);
  }
  return filter;
}

bool PacketFilter::matches_connection(const PacketHeader::Endpoint& client,
                                      const PacketHeader::Endpoint& server) const {
  if (!fault_.ports.empty() && std::count(fault_.ports.begin(), fault_.ports.end(), server.port) == 0)
    return false;
  const auto is_peer = [&](std::size_t network) {
    return network != region_ && (fault_.towards.empty() || peer_networks_.contains(network));
  };
  const std::pair host(server.network,
                       server.anycast > 0 ? kFirstEdgeHost + server.anycast - 1 : server.host);
  if (client.network == region_) {
    return fault_.direction != NetworkFault::Direction::kIn && own_servers_.empty() &&
           (is_peer(server.network) || peer_servers_.contains(host));
  }
  return server.network == region_ && fault_.direction != NetworkFault::Direction::kOut &&
         (own_servers_.empty() || own_servers_.contains(host)) && is_peer(client.network);
}

bool PacketFilter::matches(const PacketHeader& packet) const {
  if (packet.bytes <= fault_.larger_than_bytes) return false;
  if (fault_.family == (packet.is_v4 ? NetworkFault::Family::kIpv6 : NetworkFault::Family::kIpv4))
    return false;
  if (fault_.protocol == NetworkFault::Protocol::kTcp && packet.protocol != kTcpProtocol) return false;
  if (fault_.protocol == NetworkFault::Protocol::kUdp && packet.protocol != kUdpProtocol) return false;
  if (fault_.packets == NetworkFault::Packets::kSent && packet.source.network != region_) return false;
  if (fault_.packets == NetworkFault::Packets::kReceived && packet.destination.network != region_)
    return false;
  // Every server of a lab listens below the ephemeral ports, so no connection tracking is needed.
  return packet.source.port < packet.destination.port ? matches_connection(packet.destination, packet.source)
                                                      : matches_connection(packet.source, packet.destination);
}

}  // namespace meridian::lab
