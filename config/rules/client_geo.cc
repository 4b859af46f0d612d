#include "config/rules/client_geo.h"

#include <array>
#include <charconv>
#include <string_view>

namespace meridian::config {
namespace {

void append_geo_member(std::string_view name, std::string_view value, std::string& to) {
  if (value.empty()) return;
  if (!to.empty()) to += ", ";
  to.append(name).append("=").append(value);
}

// Formats a latitude or longitude with two decimals. A structured field decimal allows at most three.
std::string degrees_text(float degrees) {
  std::array<char, 16> text;
  const auto end =
      std::to_chars(text.data(), text.data() + text.size(), degrees, std::chars_format::fixed, 2).ptr;
  return {text.data(), end};
}

}  // namespace

std::string client_geo_header_value(const geo::GeoLocation& place, bool is_for_others) {
  std::string value;
  append_geo_member("country", place.country.iso_code(), value);
  append_geo_member("continent", place.continent, value);
  if (is_for_others) return value;
  if (place.asn != 0) append_geo_member("asn", std::to_string(place.asn), value);
  if (place.coordinates) {
    append_geo_member("latitude", degrees_text(place.coordinates->latitude), value);
    append_geo_member("longitude", degrees_text(place.coordinates->longitude), value);
  }
  return value;
}

}  // namespace meridian::config
