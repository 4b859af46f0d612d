#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace meridian::dns {

// The raw bytes of an IP address, for DNS messages and hashing. An IPv4-mapped IPv6 address
// (::ffff:192.0.2.1) is converted to IPv4.
struct IpBytes {
  std::array<unsigned char, 16> bytes{};
  std::uint8_t size = 0;  // address length in bytes: 4, 16, or 0 if there is no address

  static IpBytes from_sockaddr(const sockaddr* address) {
    IpBytes ip;
    if (address->sa_family == AF_INET) {
      ip.size = 4;
      std::memcpy(ip.bytes.data(), &reinterpret_cast<const sockaddr_in*>(address)->sin_addr, 4);
    } else if (address->sa_family == AF_INET6) {
      const in6_addr& v6 = reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr;
      const bool is_mapped = IN6_IS_ADDR_V4MAPPED(&v6);
      ip.size = is_mapped ? 4 : 16;
      std::memcpy(ip.bytes.data(), v6.s6_addr + (is_mapped ? 12 : 0), ip.size);
    }
    return ip;
  }
  std::string_view view() const { return {reinterpret_cast<const char*>(bytes.data()), size}; }
  bool operator==(const IpBytes&) const = default;
};

}  // namespace meridian::dns
