#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "lib/geo/place.h"
#include "lib/geo/ranges.h"

namespace meridian::geo {

// One source's data on every address: a database file, or entries that were configured by hand. Immutable
// once it is shared.
struct LocationTable {
  std::vector<Place> places = {Place()};  // the values of the ranges are indices here; 0: unknown
  AddressRangeMap<V4> v4;
  AddressRangeMap<V6> v6;
  std::set<std::string> regions = {};  // of `places`
};

struct NetworkLocation {
  Cidr network;
  Place place;
  bool operator==(const NetworkLocation&) const = default;
};
// Among nested networks the narrowest one counts, and among equal ones the last.
std::shared_ptr<const LocationTable> table_from_networks(const std::vector<NetworkLocation>& networks);

}  // namespace meridian::geo
