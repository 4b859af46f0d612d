#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/control/applicable_purge.h"
#include "lib/base/result.h"

namespace meridian::edge {

// The parsed content of a control plane snapshot: the retained purges, and other sections that subscribers
// read.
struct StreamSnapshot {
  struct RetainedPurge {
    std::uint64_t seq = 0;
    std::int64_t time_ms = 0;  // time at which the purge was logged; 0 if unknown
    std::string payload;       // the purge's raw JSON
  };
  // Generation of the control plane's log: 0, or its Unix start time (microseconds for a control plane,
  // milliseconds for a standalone edge). The era is added to sequence numbers, so every purge of a newer log
  // sorts after all objects cached earlier.
  std::uint64_t era = 0;
  // The snapshot's purges are complete after this sequence number: each later purge is in `kept`, or is
  // covered by a summary there.
  std::uint64_t floor = 0;
  std::vector<RetainedPurge> kept;  // retained purges in ascending order, unique and above `floor`

  // Sequence number up to which `kept` may contain merged purges (see wire::is_purge_summary()); 0 if there
  // are none.
  std::uint64_t summarized = 0;
  // All other sections as (name, JSON): "config", "edges", "authority", and any that newer releases add.
  std::vector<std::pair<std::string, std::string>> members;
};

// Parses the body of the snapshot event with sequence number `seq`. Fails if the purge section is missing or
// out of order.
[[nodiscard]] Result<StreamSnapshot> parse_snapshot(std::uint64_t seq, std::string_view body);

}  // namespace meridian::edge
