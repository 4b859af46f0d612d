#include <cmath>

#include "lib/base/check.h"
#include "lib/geo/database.h"
#include "lib/geo/locator.h"

// Database files: all of one is read, or it is refused. What was read has a place for every address.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian::geo;
  const auto read = parse_database({reinterpret_cast<const char*>(data), size});
  if (!read) {
    CHECK(!read.error().context.empty());
    return 0;
  }
  const GeoLocator locator({read->table});
  for (const int family : {AF_INET, AF_INET6}) {
    std::size_t networks = 0;
    locator.for_each_network(family, [&networks](const meridian::Cidr&, const GeoLocation& place) {
      ++networks;
      CHECK(!place.coordinates ||
            (std::abs(place.coordinates->latitude) <= 90 && std::abs(place.coordinates->longitude) <= 180));
      CHECK(place.country.is_unknown() || place.continent == place.country.continent());
    });
    CHECK(networks > 0);
  }
  return 0;
}
