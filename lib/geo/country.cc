#include "lib/geo/country.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>

namespace meridian::geo {
namespace {

constexpr std::size_t kLetters = 26;

// Continent code for each two-letter country code; "" for unassigned codes.
constexpr auto kContinents = [] {
  std::array<std::string_view, kLetters * kLetters> continents{};
  const auto put = [&continents](std::string_view area, std::string_view continent) {
    continents[static_cast<std::size_t>(area[0] - 'A') * kLetters + static_cast<std::size_t>(area[1] - 'A')] =
        continent;
  };
#define AREA(name, continent, latitude, longitude, people) put(name, continent);
#include "lib/geo/areas.def"
#undef AREA
  return continents;
}();

constexpr std::string_view kContinentNames[] = {"AF", "AN", "AS", "EU", "NA", "OC", "SA"};

}  // namespace

std::string_view parse_continent(std::string_view code) {
  const auto found = std::find(std::begin(kContinentNames), std::end(kContinentNames), code);
  return found == std::end(kContinentNames) ? std::string_view() : *found;
}

Country Country::parse(std::string_view code) {
  if (code.size() != 2) return {};
  Country country;
  country.letters_ = static_cast<std::uint16_t>(static_cast<unsigned char>(code[0]) << 8U |
                                                static_cast<unsigned char>(code[1]));
  return country.continent().empty() ? Country() : country;
}

std::string Country::iso_code() const {
  if (is_unknown()) return {};
  return {static_cast<char>(letters_ >> 8U), static_cast<char>(letters_ & 0xFFU)};
}

std::string_view Country::continent() const {
  const std::size_t first = (letters_ >> 8U) - std::size_t{'A'};
  const std::size_t second = (letters_ & 0xFFU) - std::size_t{'A'};
  return first < kLetters && second < kLetters ? kContinents[first * kLetters + second] : std::string_view();
}

}  // namespace meridian::geo
