#include "lib/wire/area_traffic.h"

#include <algorithm>

#include "lib/wire/parameters.h"
#include "lib/wire/text.h"

namespace meridian::wire {

std::string serialize_area_traffic(std::span<const AreaTraffic> areas) {
  std::string text;
  for (const AreaTraffic& each : areas.first(std::min(areas.size(), kMaxAreas))) {
    text.append(text.empty() ? "" : ", ").append(each.area);
    for (const std::uint64_t number : {each.requests, each.round_trips, each.round_trips_us})
      text.append(" ").append(std::to_string(number));
  }
  return text;
}

std::optional<std::vector<AreaTraffic>> parse_area_traffic(std::string_view text) {
  std::vector<AreaTraffic> areas;
  while (!text.empty()) {
    std::string_view each = consume_until(", ", text);
    AreaTraffic& area = areas.emplace_back();
    area.area = consume_until(" ", each);
    for (std::uint64_t* const number : {&area.requests, &area.round_trips, &area.round_trips_us}) {
      const auto read = parse_number(consume_until(" ", each), UINT64_MAX);
      if (!read) return std::nullopt;
      *number = *read;
    }
    if (area.area.empty() || !each.empty() || areas.size() > kMaxAreas) return std::nullopt;
  }
  return areas;
}

}  // namespace meridian::wire
