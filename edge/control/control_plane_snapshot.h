#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/control/parsed_log_purge.h"
#include "lib/base/result.h"

namespace meridian::edge {

// The parsed content of a control plane snapshot: the retained purges, and other sections that subscribers
// read.
struct ControlPlaneSnapshot {
  struct RetainedPurge {
    std::uint64_t seq = 0;
    std::int64_t time_ms = 0;  // time at which the purge was logged; 0 if unknown
    std::string payload;       // the purge's raw JSON
  };
  // Base number of the control plane's log, which is added to its sequence numbers. A newer log has a higher
  // era, so its purges sort after all objects cached earlier.
  //
  // The value is 0 or the log's Unix start time: in microseconds for a control plane, and in milliseconds for
  // a standalone edge.
  std::uint64_t era = 0;
  // Purges up to this sequence number may be missing from the snapshot. Each later purge is in `kept`, either
  // itself or merged into a purge of whole sites.
  std::uint64_t floor = 0;
  // The retained purges, by strictly ascending sequence number; all numbers are greater than the field
  // `floor`.
  std::vector<RetainedPurge> kept;

  // Up to this sequence number, `kept` may hold summaries instead of the original purges; 0 if it holds none.
  // A summary replaces old purges with one purge of their whole sites (see wire::is_purge_summary()).
  std::uint64_t summarized = 0;
  // All other sections as (name, JSON): "config", "edges", "authority", and any that newer releases add.
  std::vector<std::pair<std::string, std::string>> members;
};

// Parses the body of the snapshot event with sequence number `seq`. Fails if the purge section is missing or
// out of order.
[[nodiscard]] Result<ControlPlaneSnapshot> parse_snapshot(std::uint64_t seq, std::string_view body);

}  // namespace meridian::edge
