#include "lib/base/check.h"
#include "lib/steering/map.h"
#include "lib/wire/region_drain.h"

// Maps that DNS nodes read: everybody is served, and the map can be written and means the same then. So do
// the drains that their neighbours send.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian;
  using namespace meridian::steering;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto json = wire::Json::parse(text)) {
    std::string written;
    wire::JsonWriter writer(written);
    write(wire::parse_drain_state(*json), writer);
    const auto read = wire::Json::parse(written);
    CHECK(read && wire::parse_drain_state(*read) == wire::parse_drain_state(*json));
  }
  const auto map = parse_steering_map(text);
  if (!map) return 0;
  for (SteeringMap::ClassId of = 0; of < map->site_classes().size(); ++of) {
    for (geo::AreaId area = 0; area < geo::all_areas().size(); ++area)
      CHECK(map->region_for_client(of, area, UINT64_MAX) < map->regions().size());
  }
  const auto again = parse_steering_map(serialize_steering_map(*map));
  CHECK(again && *again == *map);
  return 0;
}
