#pragma once

#include <string>

#include "lib/base/result.h"
#include "lib/geo/database.h"
#include "lib/geo/memory_file.h"

namespace meridian::geo {

// Reads countries, continents, coordinates and AS numbers from a MaxMind DB file. Understands the field names
// of GeoIP2, DB-IP, IPinfo and ip-location-db. Sets `table`, `type` and `built_s` in the result. `name`
// identifies the file in errors.
[[nodiscard]] Result<GeoDatabase> read_mmdb(const MemoryFile& copy, const std::string& name);

}  // namespace meridian::geo
