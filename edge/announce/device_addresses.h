#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/net/address.h"

namespace meridian::edge {

// An address as a network device has it: with the length of its network's prefix.
struct DeviceAddress {
  SocketAddress address;
  unsigned bits = 0;
  bool operator==(const DeviceAddress&) const = default;
};

// The lifetime of an address that does not expire.
inline constexpr unsigned kPermanent = 0xffff'ffff;

// The addresses of a network device, by rtnetlink(7). Each call is one question to the kernel, which answers
// at once. `device` is the device's index.
[[nodiscard]] Result<std::vector<DeviceAddress>> list_device_addresses(unsigned device);
// The machine gets no route to the rest of the address's network: that would take its own traffic there from
// other devices. Adding an address again sets its lifetime anew.
[[nodiscard]] Result<void> add_address(unsigned device, const DeviceAddress& added, unsigned lifetime_s);
// Removing an address that is not there is no error.
[[nodiscard]] Result<void> remove_address(unsigned device, const DeviceAddress& removed);

}  // namespace meridian::edge
