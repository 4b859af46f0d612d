#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "lib/geo/country.h"

namespace meridian::geo {

// A geographic position in degrees. North and east are positive.
struct Coordinates {
  float latitude = 0;
  float longitude = 0;
  auto operator<=>(const Coordinates&) const = default;
};
// Returns the great-circle distance in kilometres.
double distance_km(const Coordinates& a, const Coordinates& b);

// A geographic unit of steering: all clients in one area are routed alike.
struct GeoArea {
  std::string_view name;              // area name, for example "US-texas-north" or "DE"
  std::string_view continent;         // continent code of the area's country
  Coordinates centre;                 // approximate centre of population
  std::uint32_t users_thousands = 0;  // approximate number of internet users, in thousands
  Country country;
};

// An index into all_areas(), valid only within this release. Text formats and other programs use the area
// name instead.
using AreaId = std::uint16_t;

// Returns all areas, sorted by name. Every country has at least one. The last area is for addresses of
// unknown country.
std::span<const GeoArea> all_areas();
std::optional<AreaId> find_area(std::string_view name);
// Returns the country's area nearest to `at`, or its most populous area if there are no coordinates. For an
// unknown country, returns the nearest area worldwide, or the last area if there are no coordinates.
AreaId nearest_area(Country country, const std::optional<Coordinates>& at);

}  // namespace meridian::geo
