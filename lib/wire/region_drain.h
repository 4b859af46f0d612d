#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::wire {

// The payload of a log entry of kind "region-drain": the clients of a region are to leave it, until somebody
// restores it or, at `until_ms`, the leader does. Pure functions.
//
//   {"region":"eu-west","draining":true,"until_ms":1766000000000}
struct RegionDrain {
  std::string region;
  bool draining = true;
  // Since the Unix epoch; nothing: until somebody restores it. When the leader ends a drain, the entry
  // applies only to a drain with this end time, because an operator may have prolonged it.
  std::optional<std::int64_t> until_ms;
  bool operator==(const RegionDrain&) const = default;
};

inline constexpr std::string_view kRegionDrainKind = "region-drain";

// The members of a drain, to an open object.
void write_members(const RegionDrain& drain, JsonWriter& to);
std::string serialize(const RegionDrain& drain);
// Unknown members are ignored.
[[nodiscard]] Result<RegionDrain> parse_region_drain(const Json& json);

}  // namespace meridian::wire
