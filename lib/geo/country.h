#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace meridian::geo {

// "AF", "AN", "AS", "EU", "NA", "OC" or "SA", as a text that stays; "" for anything else.
std::string_view parse_continent(std::string_view code);

// A country of ISO 3166-1, or none. Small enough to copy and compare as a number.
class Country {
 public:
  constexpr Country() = default;
  // Takes two capital letters: "DE". Any other text, and letters that are no country's, give an unknown one.
  // Kosovo is "XK", as in all databases.
  static Country parse(std::string_view code);

  bool is_unknown() const { return letters_ == 0; }
  std::string text() const;            // "DE"; "" for an unknown one
  std::string_view continent() const;  // "" for an unknown one
  auto operator<=>(const Country&) const = default;

 private:
  std::uint16_t letters_ = 0;  // the first one in the higher byte
};

}  // namespace meridian::geo
