#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/edge_config.h"
#include "lib/net/address.h"

// The convention between edges and BIRD. An edge tells BIRD how to announce an address by the device that
// holds it. So nothing has to speak to BIRD, and the kernel withdraws what a dead process announced.
namespace meridian::config {

enum class RoutePreference : std::uint8_t {
  kNone,    // served, and not announced
  kLow,     // announced so that routers prefer any other route
  kNormal,  // announced
};
constexpr auto names_of(RoutePreference) { return std::array<std::string_view, 3>{"none", "low", "normal"}; }

// The kernel takes 15 characters for the name of a device, and the longest ending below has 4.
inline constexpr std::size_t kMaxDeviceBytes = 11;

// The device whose addresses have this preference.
std::string device_for_preference(const AnnounceConfig& config, RoutePreference preference);
// The network that is announced for an address: the narrowest of `networks` that it is in, or itself.
Cidr announced_network(const AnnounceConfig& config, const SocketAddress& address);
// All networks that may be announced, each once.
std::vector<Cidr> announced_networks(const AnnounceConfig& config);

}  // namespace meridian::config
