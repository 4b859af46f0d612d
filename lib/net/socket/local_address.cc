#include "lib/net/socket/local_address.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>

namespace meridian {
namespace {

// Connecting a UDP socket only selects a route.
SocketAddress source_address_of_route(const addrinfo& destination) {
  const int fd = ::socket(destination.ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return {};
  sockaddr_storage storage{};
  auto* const source = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  const bool has_route = ::connect(fd, destination.ai_addr, destination.ai_addrlen) == 0 &&
                         ::getsockname(fd, source, &size) == 0;
  ::close(fd);
  if (!has_route) return {};
  SocketAddress address = SocketAddress::from_sockaddr(source, size);
  address.set_port(0);
  return address;
}

}  // namespace

SocketAddress local_address_towards(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* first = nullptr;
  if (::getaddrinfo(host.c_str(), "9", &hints, &first) != 0) return {};
  SocketAddress best;
  for (const addrinfo* each = first; each != nullptr; each = each->ai_next) {
    const SocketAddress source = source_address_of_route(*each);
    if (source.is_valid() && (!best.is_valid() || (best.family() != AF_INET && source.family() == AF_INET)))
      best = source;
  }
  ::freeaddrinfo(first);
  return best;
}

SocketAddress default_local_address() {
  // Documentation addresses (RFC 5737, RFC 3849) match only a default route.
  for (const char* const destination : {"203.0.113.1", "2001:db8::1"}) {
    if (const SocketAddress source = local_address_towards(destination); source.is_valid()) return source;
  }
  return *SocketAddress::from_ip("127.0.0.1", 0);
}

std::vector<SocketAddress> addresses_of_machine() {
  std::vector<SocketAddress> found;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return found;
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr) continue;
    const bool is_v4 = each->ifa_addr->sa_family == AF_INET;
    if (!is_v4 && each->ifa_addr->sa_family != AF_INET6) continue;
    const std::size_t size = is_v4 ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    SocketAddress address = SocketAddress::from_sockaddr(each->ifa_addr, static_cast<socklen_t>(size));
    address.set_port(0);
    found.push_back(address);
  }
  ::freeifaddrs(first);
  return found;
}

// A route lookup is cheaper than the list, but gives a secondary IPv4 address its primary one as the source.
bool is_own_address(const SocketAddress& address) {
  const std::string ip = address.ip();
  return local_address_towards(ip).ip() == ip ||
         std::ranges::count(addresses_of_machine(), ip, &SocketAddress::ip) > 0;
}

bool is_link_local(const SocketAddress& address) {
  static const Cidr ipv4 = *Cidr::parse("169.254.0.0/16"), ipv6 = *Cidr::parse("fe80::/10");
  return ipv4.contains(address) || ipv6.contains(address);
}

}  // namespace meridian
