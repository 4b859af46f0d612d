#include "lib/base/check.h"
#include "lib/geo/archive.h"
#include "lib/geo/geofeed.h"

// Geofeeds, and the tar archives that may contain them. mmdb_fuzz covers gzip and the detection of formats.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian::geo;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto entries = list_tar_entries(text, "archive")) {
    for (const TarEntry& entry : *entries) CHECK(entry.content.size() < size);
  }
  const auto feed = read_geofeed(text, "feed");
  if (!feed) return 0;
  for (const GeoLocation& place : feed->table->places) {
    CHECK(place.continent == place.country.continent());
    CHECK(!place.coordinates ||
          all_areas()[nearest_area(place.country, place.coordinates)].centre == *place.coordinates);
  }
  return 0;
}
