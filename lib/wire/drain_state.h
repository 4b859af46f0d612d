#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "lib/wire/json.h"

namespace meridian::wire {

struct Drain {
  bool at_once = false;      // the clients leave in one step
  bool is_withheld = false;  // see RegionDrain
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
