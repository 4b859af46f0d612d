#pragma once

#include <string_view>
#include <vector>

#include "control-plane/steering/snapshot.h"

// The effect of address faults on a region. Pure functions.
namespace meridian::control::steering {

// Returns the addresses of one family (AF_INET or AF_INET6) that may be given to a site's clients. Draining
// addresses are used only if no other is left. With an empty `site`, only faults that affect all sites apply.
std::vector<SocketAddress> usable_addresses(const Region& region, int family, std::string_view site);

// Returns the fraction of the region's capacity that remains given its address faults, in (0, 1]. Each
// address represents an equal share. Counts IPv4 addresses, or IPv6 addresses if no IPv4 address is usable.
double usable_capacity_fraction(const Region& region);

}  // namespace meridian::control::steering
