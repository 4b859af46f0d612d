#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "lib/wire/json.h"

namespace meridian::wire {

// An edge's record as seen by the programs that follow the control plane's log: edges and name servers.
struct EdgeRecordView {
  std::string name;
  std::string region;
  std::vector<std::string> addresses;  // URLs at which clients reach the edge
  std::string peer;                    // "host:port" at which other edges reach the edge; may be empty
  std::vector<std::pair<std::string, std::string>> labels;
  unsigned weight = 1;
  bool is_draining = false;
  bool has_joined = false;  // the edge has joined and has not been revoked since
  bool is_removed = false;  // true if the edge was removed; then only `name` is set

  // True if the edge has just joined with a join token, which means that it is new or has lost its disk. Set
  // only when parsed from an "edge" event, never from a state snapshot.
  bool has_just_joined = false;
  // The Unix time at which the edge last started or stopped owning a share of its region's cache keys. 0
  // means unknown, and probably long ago. Set only when parsed from a state snapshot, never from an "edge"
  // event.
  std::int64_t since_ms = 0;
  bool can_own_cache_keys() const { return has_joined && !is_draining; }
  bool operator==(const EdgeRecordView&) const = default;
};

// Parses an edge record from a snapshot or from the body of an "edge" event. Ignores unknown fields, and
// treats missing or mistyped fields as unset.
EdgeRecordView parse_edge_record_view(const Json& record);

}  // namespace meridian::wire
