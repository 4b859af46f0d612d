#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/geo/database.h"

namespace meridian::geo {

// Parses a geofeed (RFC 8805): lines of "prefix,country,region,city,postal code". A known region code yields
// the centre of its area as coordinates. Invalid and duplicate lines are skipped, as the RFC requires, and
// listed in `warning`. Fails if most lines are invalid. Sets `layer`, `type` and `warning`. `name` identifies
// the file in messages.
[[nodiscard]] Result<GeoDatabase> read_geofeed(std::string_view text, const std::string& name);

}  // namespace meridian::geo
