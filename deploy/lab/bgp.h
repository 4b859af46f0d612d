#pragma once

#include <string>
#include <vector>

#include "deploy/lab/layout.h"

// How BIRD leads clients to edges, in worlds where regions announce addresses by BGP: the configurations, as
// pure functions.
namespace meridian::lab {

// Addresses that belong to no network. The first edge of each region that announces has the first one, and so
// on.
struct AnycastAddresses {
  std::string v4, v6;
};
AnycastAddresses edge_anycast_addresses(const Service& edge);
// All that there are in the world.
std::vector<AnycastAddresses> all_anycast_addresses(const LabLayout& layout);

// The part of an edge's configuration; "" if its region announces nothing.
std::string edge_announce_config(const LabLayout& layout, const Service& edge);
// The configuration of BIRD in a place: it takes each address from the nearest region that announces it.
std::string client_router_bird_config(const LabLayout& layout, const Service& router);

}  // namespace meridian::lab
