#pragma once

#include <string>
#include <vector>

#include "lib/net/address.h"

// Finds this machine's own addresses. No packet is sent.
namespace meridian {

// Returns the source address of connections to `host`, an IP address or a name. Blocks while the name is
// resolved. Returns an invalid address if there is no route.
SocketAddress local_address_towards(const std::string& host);
// Returns the source address of the default route, preferring IPv4; 127.0.0.1 if there is no such route.
SocketAddress default_local_address();
// Returns the addresses of all interfaces, or none if the kernel does not list them.
std::vector<SocketAddress> addresses_of_machine();
bool is_own_address(const SocketAddress& address);
bool is_link_local(const SocketAddress& address);

}  // namespace meridian
