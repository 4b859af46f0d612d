#pragma once

#include <string>

#include "lib/geo/place.h"

namespace meridian::edge {

// The value of Client-Geo, a structured field (RFC 8941), by which an origin learns where the client is; "":
// nothing is known. `is_for_others`: the response may go to other clients. Then the value has only what many
// of them share, so that `Vary: Client-Geo` makes a variant for each country and not for each town.
std::string client_geo_header_value(const geo::Place& place, bool is_for_others);

}  // namespace meridian::edge
