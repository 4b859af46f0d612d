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
  // Distinct locations, indexed by the values in `v4` and `v6`. Index 0 is the unknown location.
  std::vector<GeoLocation> places = {GeoLocation()};
  AddressRangeMap<Ipv4Number> v4;
  AddressRangeMap<Ipv6Number> v6;
  std::set<std::string> regions = {};  // owns the region names that `places` point to
};

struct NetworkLocation {
  Cidr network;
  GeoLocation place;
  bool operator==(const NetworkLocation&) const = default;
};
// Builds a location table from configured networks. The longest prefix wins, and among equal prefixes the
// last entry.
std::shared_ptr<const LocationTable> build_location_table(const std::vector<NetworkLocation>& networks);

}  // namespace meridian::geo
