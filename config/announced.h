#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/edge_config.h"
#include "lib/net/address.h"

// How BIRD announces an address. An edge signals this by the network device to which it assigns the address,
// so it never talks to BIRD, and the kernel withdraws the addresses of a dead process.
namespace meridian::config {

enum class RoutePreference : std::uint8_t {
  kNone,    // served, but not announced
  kLow,     // announced so that routers prefer any other route
  kNormal,  // announced with normal preference
};
constexpr auto names_of(RoutePreference) { return std::array<std::string_view, 3>{"none", "low", "normal"}; }

// Linux device names have at most 15 characters, of which the suffixes "-off" and "-low" take 4.
inline constexpr std::size_t kMaxDeviceBytes = 11;

// Returns the name of the network device that holds the addresses with this preference.
std::string device_for_preference(const AnnounceConfig& config, RoutePreference preference);
// Returns the prefix announced for `address`: the most specific of `networks` that contains it, or else a
// host route.
Cidr bgp_prefix_for_address(const AnnounceConfig& config, const SocketAddress& address);
// Returns all prefixes that may be announced, without duplicates.
std::vector<Cidr> all_bgp_prefixes(const AnnounceConfig& config);

}  // namespace meridian::config
