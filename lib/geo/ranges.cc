#include "lib/geo/ranges.h"

#include <arpa/inet.h>

#include <cstring>

namespace meridian::geo {

Ipv4Number ipv4_to_number(const SocketAddress& address) {
  return ntohl(reinterpret_cast<const sockaddr_in*>(address.as_sockaddr())->sin_addr.s_addr);
}

Ipv6Number ipv6_to_number(const SocketAddress& address) {
  Ipv6Number number = 0;
  for (const unsigned char byte :
       reinterpret_cast<const sockaddr_in6*>(address.as_sockaddr())->sin6_addr.s6_addr)
    number = number << 8U | byte;
  return number;
}

SocketAddress number_to_address(Ipv4Number number) {
  sockaddr_in raw{};
  raw.sin_family = AF_INET;
  raw.sin_addr.s_addr = htonl(number);
  return SocketAddress::from_sockaddr(reinterpret_cast<const sockaddr*>(&raw), sizeof raw);
}

SocketAddress number_to_address(Ipv6Number number) {
  sockaddr_in6 raw{};
  raw.sin6_family = AF_INET6;
  for (std::size_t i = sizeof raw.sin6_addr.s6_addr; i-- > 0; number >>= 8U)
    raw.sin6_addr.s6_addr[i] = static_cast<unsigned char>(number);
  return SocketAddress::from_sockaddr(reinterpret_cast<const sockaddr*>(&raw), sizeof raw);
}

}  // namespace meridian::geo
