#include "deploy/lab/bgp_route_table.h"

#include <linux/rtnetlink.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>

#include "deploy/lab/packet.h"
#include "lib/base/check.h"

namespace meridian::lab {
namespace {

constexpr std::size_t kAnyPlace = std::numeric_limits<std::size_t>::max();

// Converts a raw IPv4 or IPv6 address (4 or 16 bytes, network byte order).
SocketAddress address_from_bytes(std::string_view bytes) {
  if (bytes.size() == sizeof(in_addr)) {
    sockaddr_in v4{};
    v4.sin_family = AF_INET;
    std::memcpy(&v4.sin_addr, bytes.data(), bytes.size());
    return SocketAddress::from_sockaddr(reinterpret_cast<const sockaddr*>(&v4), sizeof v4);
  }
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  std::memcpy(&v6.sin6_addr, bytes.data(), std::min(bytes.size(), sizeof(in6_addr)));
  return SocketAddress::from_sockaddr(reinterpret_cast<const sockaddr*>(&v6), sizeof v6);
}

}  // namespace

BgpRouteTable::BgpRouteTable(const LabNetwork& network) {
  const LabNetwork::NamespaceGuard stay(network);
  CHECK(stay.is_entered());
  fd_ = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
  sockaddr_nl groups{};
  groups.nl_family = AF_NETLINK;
  groups.nl_groups = RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE;
  CHECK(fd_ >= 0 && bind(fd_, reinterpret_cast<const sockaddr*>(&groups), sizeof groups) == 0);
}

BgpRouteTable::~BgpRouteTable() { close(fd_); }

void BgpRouteTable::request_route_dump() {
  struct {
    nlmsghdr header;
    rtmsg route;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = RTM_GETROUTE;
  request.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  routes_.clear();
  [[maybe_unused]] const ssize_t sent = ::send(fd_, &request, sizeof request, 0);
}

void BgpRouteTable::read_route_updates() {
  alignas(nlmsghdr) char messages[32768];
  for (;;) {
    const ssize_t size = recv(fd_, messages, sizeof messages, 0);
    // The netlink buffer overflowed and updates were lost, so reload all routes.
    if (size < 0 && errno == ENOBUFS) {
      request_route_dump();
      continue;
    }
    if (size <= 0) return;
    auto left = static_cast<unsigned>(size);
    for (auto* message = reinterpret_cast<nlmsghdr*>(messages); NLMSG_OK(message, left);
         message = NLMSG_NEXT(message, left))
      apply_route_change(*message);
  }
}

void BgpRouteTable::apply_route_change(const nlmsghdr& change) {
  if (change.nlmsg_type != RTM_NEWROUTE && change.nlmsg_type != RTM_DELROUTE) return;
  const auto* route = static_cast<const rtmsg*>(NLMSG_DATA(&change));
  if (route->rtm_protocol != RTPROT_BIRD) return;
  std::string_view to, gateway;
  auto left = static_cast<unsigned>(RTM_PAYLOAD(&change));
  for (const rtattr* each = RTM_RTA(route); RTA_OK(each, left); each = RTA_NEXT(each, left)) {
    const std::string_view value(static_cast<const char*>(RTA_DATA(each)), RTA_PAYLOAD(each));
    if (each->rta_type == RTA_DST) to = value;
    if (each->rta_type == RTA_GATEWAY) gateway = value;
  }
  if (to.empty()) return;
  const Cidr network = Cidr::from_address_and_prefix(address_from_bytes(to), route->rtm_dst_len);
  std::erase_if(routes_, [&](const Route& known) { return known.network == network; });
  if (change.nlmsg_type == RTM_NEWROUTE)
    routes_.push_back({network, network_index_of_address(gateway, kAnyPlace)});
}

std::size_t BgpRouteTable::next_hop_network(std::string_view packet, std::size_t network_count) const {
  const std::string_view to = packet_destination(packet);
  if (routes_.empty() || to.empty()) return network_count;
  const SocketAddress address = address_from_bytes(to);
  const Route* narrowest = nullptr;
  for (const Route& route : routes_) {
    if (route.network.contains(address) &&
        (narrowest == nullptr || route.network.prefix_length() > narrowest->network.prefix_length()))
      narrowest = &route;
  }
  return narrowest == nullptr ? network_count : std::min(narrowest->place, network_count);
}

}  // namespace meridian::lab
