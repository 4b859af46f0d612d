#include "lib/dns/client_subnet.h"

#include <algorithm>

#include "lib/dns/wire.h"

namespace meridian::dns {

std::optional<ClientSubnet> parse_client_subnet(std::string_view option) {
  if (option.size() < 4 || option[3] != 0) return std::nullopt;
  const unsigned family = read_u16(option.data());
  ClientSubnet subnet;
  subnet.source_bits = static_cast<std::uint8_t>(option[2]);
  const std::string_view address = option.substr(4);
  // A resolver that withholds the subnet may also send family 0.
  if (family == 0 && subnet.source_bits == 0 && address.empty()) return subnet;
  if (family != 1 && family != 2) return std::nullopt;
  subnet.address.size = family == 1 ? 4 : 16;
  if (subnet.source_bits > subnet.address.size * 8 || address.size() != (subnet.source_bits + 7U) / 8)
    return std::nullopt;
  std::copy(address.begin(), address.end(), subnet.address.bytes.begin());
  const unsigned used = subnet.source_bits % 8;
  if (used != 0 && (subnet.address.bytes[address.size() - 1] & (0xFFU >> used)) != 0) return std::nullopt;
  return subnet;
}

}  // namespace meridian::dns
