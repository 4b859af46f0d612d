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
struct Layer {
  std::vector<Place> places = {Place()};  // the values of the ranges are indices here; 0: unknown
  Ranges<V4> v4;
  Ranges<V6> v6;
  std::set<std::string> regions = {};  // of `places`
};

struct PlacedNetwork {
  Cidr network;
  Place place;
  bool operator==(const PlacedNetwork&) const = default;
};
// Among nested networks the narrowest one counts, and among equal ones the last.
std::shared_ptr<const Layer> layer_by_hand(const std::vector<PlacedNetwork>& networks);

}  // namespace meridian::geo
