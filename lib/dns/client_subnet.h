#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/dns/ip_bytes.h"

namespace meridian::dns {

// The EDNS Client Subnet option (RFC 7871), in which a resolver sends its client's network.
struct ClientSubnet {
  // The client's network address; bits beyond `source_bits` are zero; `size` is 0 if no address was sent.
  IpBytes address;
  std::uint8_t source_bits = 0;  // source prefix length; 0 means no subnet, even if there is an address

  bool has_prefix() const { return source_bits > 0; }
};

// Parses the option data. Returns nullopt if the server must answer FORMERR: an unknown family, an address
// length that does not match the prefix, bits set after the prefix, or a nonzero scope.
std::optional<ClientSubnet> parse_client_subnet(std::string_view option);

}  // namespace meridian::dns
