#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "lib/geo/country.h"

namespace meridian::geo {

// In degrees: north and east are positive.
struct Coordinates {
  float latitude = 0;
  float longitude = 0;
  auto operator<=>(const Coordinates&) const = default;
};
// The shortest way over the Earth's surface.
double distance_km(const Coordinates& a, const Coordinates& b);

// A piece of the world whose clients steering treats alike.
struct Area {
  std::string_view name;              // "US-texas-north"; "DE"
  std::string_view continent;         // as of its country
  Coordinates centre;                 // roughly, of the people and not of the land
  std::uint32_t users_thousands = 0;  // online, in thousands, roughly
  Country country;
};

// An index within areas() of this release. Texts, and whatever another program reads, have the name.
using AreaId = std::uint16_t;

// Every country in one area or several, in the order of their names. The last one stands for addresses of no
// known country.
std::span<const Area> areas();
std::optional<AreaId> find_area(std::string_view name);
// The nearest area of the country; without coordinates the one with the most people. For an unknown country
// it is the nearest area of all, and without coordinates the last one.
AreaId nearest_area(Country country, const std::optional<Coordinates>& at);

}  // namespace meridian::geo
