#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "lib/geo/location.h"
#include "lib/geo/ranges.h"

namespace meridian::geo {

// The address-to-location table of one source: a database file, or the configured networks. Immutable once
// shared.
struct LocationTable {
  // Indexed by the values in `v4` and `v6`; index 0 is the unknown place.
  std::vector<Place> places = {Place()};
  AddressRangeMap<V4> v4;
  AddressRangeMap<V6> v6;
  std::set<std::string> regions = {};  // owns the region names that `places` point to
};

struct NetworkLocation {
  Cidr network;
  Place place;
  bool operator==(const NetworkLocation&) const = default;
};
// Builds a layer from configured networks. The longest prefix wins, and among equal prefixes the last entry.
std::shared_ptr<const LocationTable> table_from_networks(const std::vector<NetworkLocation>& networks);

}  // namespace meridian::geo
