#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/geo/coverage.h"
#include "lib/geo/layer.h"

namespace meridian::geo {

// The content of a database file, read and checked at once; nothing refers to the file afterwards.
struct Database {
  std::shared_ptr<const LocationTable> layer;  // nullptr: nothing has been read
  std::string type;                            // in the file's own words, such as "DBIP-Country-Lite"
  std::int64_t built_s = 0;                    // wall clock; 0: the file has no date
  std::size_t networks = 0;                    // ranges of addresses with the same place
  DataCoverage coverage;
  std::string warning;  // about the lines of a geofeed that were skipped
};

// Reads an MMDB file or a geofeed, which may be compressed with gzip and packed in a tar archive. The content
// decides the format. `most_bytes` applies before and after decompression.
[[nodiscard]] Result<Database> read_database(const std::string& path, std::uint64_t max_bytes);
// The same for a file's bytes. `name` is for messages.
[[nodiscard]] Result<Database> parse_database(std::string_view bytes, const std::string& name = "the text");

// Returns a warning if the data are more than 90 days old.
std::optional<std::string> age_warning(const Database& database, const std::string& name,
                                       std::int64_t now_ms);

}  // namespace meridian::geo
