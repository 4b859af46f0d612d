#include "lib/geo/areas.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <numbers>
#include <vector>

namespace meridian::geo {
namespace {

struct Row {
  std::string_view name;
  std::string_view continent;
  Coordinates centre;
  std::uint32_t people;
};
constexpr Row kRows[] = {
#define AREA(name, continent, latitude, longitude, people) \
  {name, continent, {latitude##F, longitude##F}, people},
#include "lib/geo/areas.def"
#undef AREA
};

std::vector<GeoArea> make_areas() {
  std::vector<GeoArea> made;
  made.reserve(std::size(kRows));
  for (const Row& row : kRows)
    made.push_back({row.name, row.continent, row.centre, row.people, Country::parse(row.name.substr(0, 2))});
  return made;
}

// Returns the areas of a country, or all areas for an unknown country. They are contiguous, because the table
// is sorted by name.
std::span<const GeoArea> areas_in_country(Country country) {
  const std::span<const GeoArea> all = all_areas();
  if (country.is_unknown()) return all;
  const auto end = all.end() - 1;  // exclude the last area, which has no country
  const auto first = std::lower_bound(all.begin(), end, country,
                                      [](const GeoArea& each, Country c) { return each.country < c; });
  return {first, std::upper_bound(first, end, country,
                                  [](Country c, const GeoArea& each) { return c < each.country; })};
}

double radians(float degrees) { return static_cast<double>(degrees) * std::numbers::pi / 180; }

}  // namespace

double distance_km(const Coordinates& a, const Coordinates& b) {
  constexpr double kEarthRadius = 6371;
  const double north = std::sin((radians(b.latitude) - radians(a.latitude)) / 2);
  const double east = std::sin((radians(b.longitude) - radians(a.longitude)) / 2);
  const double half_chord =
      north * north + std::cos(radians(a.latitude)) * std::cos(radians(b.latitude)) * east * east;
  return 2 * kEarthRadius * std::asin(std::sqrt(std::min(1.0, half_chord)));
}

std::span<const GeoArea> all_areas() {
  static const std::vector<GeoArea> made = make_areas();
  return made;
}

std::optional<AreaId> find_area(std::string_view name) {
  const std::span<const GeoArea> all = all_areas();
  const auto found = std::lower_bound(all.begin(), all.end(), name,
                                      [](const GeoArea& each, std::string_view n) { return each.name < n; });
  if (found == all.end() || found->name != name) return std::nullopt;
  return static_cast<AreaId>(found - all.begin());
}

AreaId nearest_area(Country country, const std::optional<Coordinates>& at) {
  const std::span<const GeoArea> all = all_areas();
  if (country.is_unknown() && !at) return static_cast<AreaId>(all.size() - 1);
  const std::span<const GeoArea> own = areas_in_country(country);
  const auto chosen = std::min_element(own.begin(), own.end(), [&at](const GeoArea& a, const GeoArea& b) {
    return at ? distance_km(*at, a.centre) < distance_km(*at, b.centre)
              : a.users_thousands > b.users_thousands;
  });
  return static_cast<AreaId>(&*chosen - all.data());
}

}  // namespace meridian::geo
