#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/geo/coverage.h"
#include "lib/geo/location_table.h"

namespace meridian::geo {

// The contents of a geolocation database file, fully loaded and validated. Keeps no reference to the file.
struct GeoDatabase {
  // address-to-location table; nullptr if nothing has been loaded.
  std::shared_ptr<const LocationTable> table;
  std::string type;          // database type from the file's metadata, such as "DBIP-Country-Lite"
  std::int64_t built_s = 0;  // build time in Unix seconds; 0 if the file has no date
  std::size_t networks = 0;  // number of address ranges
  GeoFieldCoverage coverage;
  std::string warning;  // describes the geofeed lines that were skipped
};

// Reads an MMDB file or a geofeed, optionally gzipped or in a tar archive. The format is detected from the
// content. `max_bytes` applies before and after decompression.
[[nodiscard]] Result<GeoDatabase> read_database(const std::string& path, std::uint64_t max_bytes);
// Like read_database(), but parses bytes in memory. `name` identifies them in messages.
[[nodiscard]] Result<GeoDatabase> parse_database(std::string_view bytes,
                                                 const std::string& name = "the text");

// Returns a warning if the data are more than 90 days old.
std::optional<std::string> outdated_database_warning(const GeoDatabase& database, const std::string& name,
                                                     std::int64_t now_ms);

}  // namespace meridian::geo
