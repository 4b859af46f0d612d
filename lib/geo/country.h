#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace meridian::geo {

// Returns a static copy of `code` if it is "AF", "AN", "AS", "EU", "NA", "OC" or "SA", and "" otherwise.
std::string_view parse_continent(std::string_view code);

// An ISO 3166-1 country code, or "unknown". Stored as an integer, so it is cheap to copy and compare.
class Country {
 public:
  constexpr Country() = default;
  // Parses a two-letter uppercase code such as "DE". Returns the unknown country for any other text or an
  // unassigned code. Kosovo is "XK", as in all databases.
  static Country parse(std::string_view code);

  bool is_unknown() const { return letters_ == 0; }
  std::string iso_code() const;        // country code such as "DE"; "" if the country is unknown
  std::string_view continent() const;  // continent code such as "EU"; "" if the country is unknown
  auto operator<=>(const Country&) const = default;

 private:
  std::uint16_t letters_ = 0;  // the two letters of the code, the first in the high byte
};

}  // namespace meridian::geo
