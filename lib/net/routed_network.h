#pragma once

#include "lib/net/address.h"

namespace meridian {

// Returns the smallest network around `address` that the Internet routes as a unit: a /24 or a /48.
inline Cidr routed_network_of(const SocketAddress& address) {
  const SocketAddress plain = extract_embedded_ipv4(address);
  return Cidr::from_address_and_prefix(plain, plain.family() == AF_INET6 ? 48 : 24);
}

}  // namespace meridian
