#pragma once

#include <optional>
#include <string_view>

#include "lib/geo/areas.h"
#include "lib/geo/country.h"

namespace meridian::geo {

// Returns the area of a subdivision of this country, given as an ISO 3166-2 code in capital letters: "US-CA",
// or only "CA". Returns nullopt if subdivisions.def does not list the code.
std::optional<AreaId> find_subdivision_area(Country country, std::string_view code);

}  // namespace meridian::geo
