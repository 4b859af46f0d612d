#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::wire {

// The payload of a "region-drain" log entry. Clients are steered away from the region until an operator
// restores it, or the leader does so at `until_ms`.
//
//   {"region":"eu-west","draining":true,"until_ms":1766000000000}
struct RegionDrain {
  std::string region;
  bool draining = true;
  // The Unix time at which the drain ends, or nullopt if it lasts until an operator restores the region.
  //
  // The leader ends the drain by logging an entry with `draining` false and the same `until_ms`. That entry
  // is ignored if `until_ms` no longer matches, because an operator may have extended the drain meanwhile.
  std::optional<std::int64_t> until_ms;
  bool at_once = false;      // the clients leave in one step; written only if true
  bool is_withheld = false;  // manual failback has made the drain; written as "withheld", only if true
  bool operator==(const RegionDrain&) const = default;
};

inline constexpr std::string_view kRegionDrainKind = "region-drain";

// Writes the drain's members into an open JSON object.
void write_members(const RegionDrain& drain, JsonWriter& to);
std::string serialize(const RegionDrain& drain);
// Parses a drain, ignoring unknown JSON members.
[[nodiscard]] Result<RegionDrain> parse_region_drain(const Json& json);

// The part of a drain that steering needs.
struct Drain {
  bool at_once = false;      // the clients leave in one step
  bool is_withheld = false;  // manual failback has made the drain
  bool operator==(const Drain&) const = default;
};
using Drains = std::map<std::string, Drain>;  // by region

// The drains in the control log, as of the position `seq` in its `era`.
struct LoggedDrains {
  std::uint64_t era = 0, seq = 0;
  Drains regions = {};
  bool operator==(const LoggedDrains&) const = default;
};

// What one name server knows about drains by itself.
struct DrainState {
  LoggedDrains logged = {};
  Drains local = {};  // those that it has without the control plane
  bool operator==(const DrainState&) const = default;
};

// Writes {"era":7,"seq":52,"logged":{"eu":"n"},"local":{"us":"w"}}, with "n" for `at_once` and "w" for
// `is_withheld`.
void write(const DrainState& state, JsonWriter& to);
// Ignores whatever it does not know.
DrainState parse_drain_state(const Json& json);

// Adds `more`. Of two drains of a region, the faster one and that of an operator prevail.
void merge_drains(const Drains& more, Drains& to);
// Returns the regions that at least half of the name servers have drained locally.
Drains find_common_drains(std::span<const DrainState> servers);

}  // namespace meridian::wire
