#include "lib/geo/coverage.h"

#include <vector>

namespace meridian::geo {

GeoFieldCoverage::GeoFieldCoverage(const LocationTable& layer) {
  std::vector<std::size_t> ranges(layer.places.size());
  for (const std::uint32_t value : layer.v4.values()) {
    ++ranges[value];
    if (!layer.places[value].country.is_unknown()) ++ipv4_ranges_;
  }
  for (const std::uint32_t value : layer.v6.values()) {
    ++ranges[value];
    if (!layer.places[value].country.is_unknown()) ++ipv6_ranges_;
  }
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    const GeoLocation& place = layer.places[i];
    if (ranges[i] == 0) continue;
    has_continents_ = has_continents_ || !place.continent.empty();
    has_asns_ = has_asns_ || place.asn != 0;
    if (place.country.is_unknown()) continue;
    Counts& counts = countries_[place.country];
    counts.ranges += ranges[i];
    if (place.coordinates) counts.with_coordinates += ranges[i];
  }
}

void GeoFieldCoverage::merge(const GeoFieldCoverage& other) {
  has_continents_ = has_continents_ || other.has_continents_;
  ipv4_ranges_ += other.ipv4_ranges_;
  ipv6_ranges_ += other.ipv6_ranges_;
  has_asns_ = has_asns_ || other.has_asns_;
  for (const auto& [country, counts] : other.countries_) {
    countries_[country].ranges += counts.ranges;
    countries_[country].with_coordinates += counts.with_coordinates;
  }
}

std::string_view GeoFieldCoverage::missing_address_family() const {
  // Report a missing address family only if the other family has at least this many ranges. A short list of
  // the operator's own networks need not cover both IPv4 and IPv6.
  constexpr std::size_t kLarge = 1000;
  if (ipv4_ranges_ == 0 && ipv6_ranges_ >= kLarge) return "IPv4";
  return ipv6_ranges_ == 0 && ipv4_ranges_ >= kLarge ? "IPv6" : "";
}

bool GeoFieldCoverage::has_coordinates_for(Country country) const {
  const auto found = countries_.find(country);
  return found != countries_.end() && 4 * found->second.with_coordinates >= found->second.ranges;
}

}  // namespace meridian::geo
