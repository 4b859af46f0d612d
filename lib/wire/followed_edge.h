#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "lib/wire/json.h"

namespace meridian::wire {

// An edge as programs that follow the log need it: edges and name servers.
struct EdgeRecordView {
  std::string name;
  std::string region;
  std::vector<std::string> addresses;  // where clients reach it, as urls
  std::string peer;                    // where other edges reach it: "host:port"; may be empty
  std::vector<std::pair<std::string, std::string>> labels;
  unsigned weight = 1;
  bool is_draining = false;
  bool has_joined = false;  // and was not revoked since
  bool is_removed = false;  // nothing else is known then
  // In an event: the edge has joined by a token, and so is new or has lost its disk.
  bool has_just_joined = false;
  // In a snapshot: when the edge began to take keys of its region, or gave them up, in milliseconds since the
  // Unix epoch. 0: not known, and probably long ago.
  std::int64_t since_ms = 0;
  bool can_own_keys() const { return has_joined && !is_draining; }
  bool operator==(const EdgeRecordView&) const = default;
};

// Reads an edge in a snapshot, or the body of an event of kind "edge". Skips fields that a later version may
// have added. A field that is missing or of another type counts as not set.
EdgeRecordView parse_edge_record_view(const Json& record);

}  // namespace meridian::wire
