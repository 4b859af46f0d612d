#pragma once

#include <string>

#include "lib/geo/location.h"

namespace meridian::config {

// Returns the value of Client-Geo, a structured field (RFC 8941) that gives the origin the client's location,
// or "" if nothing is known. `is_for_others` is true if the response may be shared. The value is then coarse,
// so that `Vary: Client-Geo` creates one variant per country and not per town.
std::string client_geo_header_value(const geo::GeoLocation& place, bool is_for_others);

}  // namespace meridian::config
