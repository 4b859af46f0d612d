#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/net/address.h"

namespace meridian::edge {

// An IP address with its prefix length, as assigned to a network device.
struct DeviceAddress {
  SocketAddress address;
  unsigned bits = 0;
  bool operator==(const DeviceAddress&) const = default;
};

// The lifetime of an address that does not expire.
inline constexpr unsigned kPermanent = 0xffff'ffff;

// Returns the addresses of the device with interface index `device`, using rtnetlink(7). The kernel replies
// immediately.
[[nodiscard]] Result<std::vector<DeviceAddress>> list_device_addresses(unsigned device);
// Adds an address to the device. Creates no route for its prefix, because such a route would divert the
// machine's own traffic from other devices. Adding an existing address renews its lifetime.
[[nodiscard]] Result<void> add_device_address(unsigned device, const DeviceAddress& added,
                                              unsigned lifetime_s);
// Removes an address. Succeeds if the address is already absent.
[[nodiscard]] Result<void> remove_device_address(unsigned device, const DeviceAddress& removed);

}  // namespace meridian::edge
