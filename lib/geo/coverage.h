#pragma once

#include <cstddef>
#include <map>
#include <string_view>

#include "lib/geo/country.h"
#include "lib/geo/location_table.h"

namespace meridian::geo {

// Summarizes which fields (country, continent, ASN, coordinates) a set of geolocation sources provides.
class GeoFieldCoverage {
 public:
  GeoFieldCoverage() = default;
  explicit GeoFieldCoverage(const LocationTable& layer);
  void merge(const GeoFieldCoverage& other);

  bool has_countries() const { return !countries_.empty(); }
  bool has_continents() const { return has_continents_; }
  bool has_asns() const { return has_asns_; }
  // Returns the name of the address family ("IPv4" or "IPv6") for which the geolocation data has no countries
  // at all. Returns "" if both families are covered, or if there are too few address ranges to tell.
  std::string_view missing_address_family() const;
  // Returns true if at least a quarter of the country's address ranges have coordinates. Without this
  // threshold, a small geofeed added to a database without coordinates would make the whole country count as
  // covered.
  bool has_coordinates_for(Country country) const;

 private:
  struct Counts {
    std::size_t ranges = 0;
    std::size_t with_coordinates = 0;
  };
  std::map<Country, Counts> countries_;
  std::size_t ipv4_ranges_ = 0;  // number of IPv4 ranges that have a country
  std::size_t ipv6_ranges_ = 0;
  bool has_continents_ = false;
  bool has_asns_ = false;
};

}  // namespace meridian::geo
