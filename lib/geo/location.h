#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/geo/areas.h"
#include "lib/geo/country.h"
#include "lib/net/address.h"

namespace meridian::geo {

// A client's location. Any field may be unknown.
struct GeoLocation {
  Country country;
  std::string_view continent;  // continent code such as "EU"; "" if unknown; may be set without a country
  std::optional<Coordinates> coordinates;  // coordinates of the locality, not of the individual client
  std::uint32_t asn = 0;                   // autonomous system number; 0 if unknown

  // The CDN region that the configuration assigns to clients at this location; empty if it assigns none. The
  // view points into the Locator that did the lookup.
  std::string_view region;
  auto operator<=>(const GeoLocation&) const = default;
};

struct LocatedNetwork {
  GeoLocation place;
  Cidr network;  // widest network around the address that has the same place
};

}  // namespace meridian::geo
