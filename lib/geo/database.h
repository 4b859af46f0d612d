#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/geo/layer.h"

namespace meridian::geo {

// The content of an MMDB file, read and checked at once; nothing refers to the file afterwards.
struct Database {
  std::shared_ptr<const Layer> layer;  // nullptr: nothing has been read
  std::string type;                    // in the file's own words, such as "DBIP-Country-Lite"
  std::int64_t built_s = 0;            // wall clock
  std::size_t networks = 0;            // ranges of addresses with the same place
};

// Countries, continents, coordinates and AS numbers are read, with the field names of GeoIP2
// (`country.iso_code`) and flat ones (`country_code`). A field that a file lacks is unknown.
[[nodiscard]] Result<Database> read_database(const std::string& path, std::uint64_t most_bytes);
// The same for a file's bytes.
[[nodiscard]] Result<Database> parse_database(std::string_view bytes);

}  // namespace meridian::geo
