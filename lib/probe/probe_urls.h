#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/net/address.h"

namespace meridian::probe {

// Returns the URLs at which a region is probed. If the fleet configuration gives the region its own
// addresses, where clients are sent, these are combined with the edges' schemes and ports. Otherwise the
// edges' URLs are used.
std::vector<std::string> region_probe_urls(const std::vector<std::string>& edges,
                                           const std::vector<SocketAddress>& region,
                                           const std::vector<std::string>& host_names = {});

// Returns the region's addresses from the map, or an empty list if it has no entry.
template <class Address>
std::vector<Address> find_region_addresses(const std::map<std::string, std::vector<Address>>& all,
                                           const std::string& region) {
  const auto found = all.find(region);
  return found == all.end() ? std::vector<Address>() : found->second;
}

}  // namespace meridian::probe
