#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/net/address.h"

namespace meridian::config {

// The server that a URL or a "host[:port]" names, in a form that does not depend on its spelling.
struct Destination {
  explicit Destination(std::string_view url);

  // A web server usually has the same content on both default ports, so they count as one.
  bool has_port_of(const Destination& other) const {
    return (port == 443 ? 80 : port) == (other.port == 443 ? 80 : other.port);
  }

  // A name in lower case without a final dot, which may begin with "*."; an IP address; or a socket's path.
  // All loopback addresses are "localhost".
  std::string host;
  std::uint16_t port = 0;  // 0 for a socket
  SocketAddress address;   // invalid for a socket, and for a name that needs DNS
};

}  // namespace meridian::config
