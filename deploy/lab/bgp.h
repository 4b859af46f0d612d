#pragma once

#include <string>
#include <vector>

#include "deploy/lab/layout.h"

// Generates the BIRD configurations that route clients to edges, in labs whose regions announce anycast
// addresses by BGP.
namespace meridian::lab {

// An IPv4 and an IPv6 anycast address, outside all lab networks. The n-th edge of every announcing region
// uses the same pair.
struct AnycastAddresses {
  std::string v4, v6;
};
AnycastAddresses edge_anycast_addresses(const LabService& edge);
// Returns all anycast addresses in the lab.
std::vector<AnycastAddresses> all_anycast_addresses(const LabLayout& layout);

// Returns the `announce` section of an edge's configuration, or "" if its region announces nothing.
std::string edge_announce_config(const LabLayout& layout, const LabService& edge);
// Returns the BIRD configuration for a client location's router, which prefers the nearest region that
// announces each address.
std::string client_router_bird_config(const LabLayout& layout, const LabService& router);

}  // namespace meridian::lab
