#pragma once

#include <string_view>

#include "lib/dns/ip_bytes.h"
#include "lib/net/address.h"

namespace meridian::name_server {

inline dns::IpBytes ip(std::string_view text) {
  return dns::IpBytes::from_sockaddr(SocketAddress::from_ip(text, 0)->as_sockaddr());
}

}  // namespace meridian::name_server
