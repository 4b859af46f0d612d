#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/geo/areas.h"
#include "lib/geo/country.h"
#include "lib/net/address.h"

namespace meridian::geo {

// Where a client is, as far as that is known.
struct Place {
  Country country;
  std::string_view continent;     // "EU"; may be known without a country. "": unknown
  std::optional<Coordinates> at;  // of the place, not of the client
  std::uint32_t asn = 0;          // number of the client's network (AS); 0: unknown
  // The region that has to serve these clients, if the configuration names one. The text belongs to the
  // Locator that the place is from.
  std::string_view region;
  auto operator<=>(const Place&) const = default;
};

struct LocatedNetwork {
  Place place;
  Cidr network;  // the widest one around the address for which all of this holds
};

}  // namespace meridian::geo
