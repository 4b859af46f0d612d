#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/control/readable_purge.h"
#include "lib/base/result.h"

namespace meridian::edge {

// The content of a snapshot for an edge: the purges that are kept, and further members that other code reads.
struct StreamSnapshot {
  struct RetainedPurge {
    std::uint64_t seq = 0;
    std::int64_t time_ms = 0;  // when it was logged; 0: unknown
    std::string payload;       // JSON, unchanged
  };
  // When the history began: 0, or the time since the Unix epoch, which a control plane counts in microseconds
  // and an edge that is its own in milliseconds. Stored objects carry era plus seq, so that they are older
  // than every purge of a later history.
  std::uint64_t era = 0;
  std::uint64_t floor = 0;  // every purge with a larger seq is in `kept`, or is covered by a summary there
  std::vector<RetainedPurge> kept;  // by seq, each once, all above `floor`
  std::uint64_t summarized = 0;  // up to this seq `kept` may have summaries (wire::is_purge_summary); 0: none
  // All other members: name and JSON ("config", "edges", "authority", what later versions say).
  std::vector<std::pair<std::string, std::string>> members;
};

// `body`: the body of a snapshot event with this seq. Refused if it has no purges, or if they are out of
// order.
[[nodiscard]] Result<StreamSnapshot> parse_snapshot(std::uint64_t seq, std::string_view body);

}  // namespace meridian::edge
