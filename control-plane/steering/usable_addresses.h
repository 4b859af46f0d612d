#pragma once

#include <string_view>
#include <vector>

#include "control-plane/steering/snapshot.h"

// The effect of address faults on a region. Pure functions.
namespace meridian::control::steering {

// Returns the addresses of one family (AF_INET or AF_INET6) that clients of a site may get. Draining
// addresses are used only if no other is left. With an empty `site`, only the faults of all sites count.
std::vector<SocketAddress> usable_addresses(const Region& region, int family, std::string_view site);

// Returns the part of the region's capacity that its faults leave, from 0 (excluded) to 1. Each address
// stands for an equal part. IPv4 addresses count, unless none of them is usable.
double usable_capacity_fraction(const Region& region);

}  // namespace meridian::control::steering
