#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/dns/ip_bytes.h"

namespace meridian::dns {

// The option of RFC 7871 by which a resolver tells from which network its own client asks.
struct ClientSubnet {
  IpBytes address;               // the bits behind `source_bits` are 0; size 0: the resolver tells nothing
  std::uint8_t source_bits = 0;  // 0 with an address: nothing either

  bool has_prefix() const { return source_bits > 0; }
};

// Reads the option's data. Returns nothing if a server has to answer FORMERR: an unknown family, an address
// that is longer or shorter than its prefix, bits behind the prefix, or a scope, which only answers have.
std::optional<ClientSubnet> parse_client_subnet(std::string_view option);

}  // namespace meridian::dns
