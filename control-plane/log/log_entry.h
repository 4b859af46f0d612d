#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::control {

// One change to the cluster, with its author and time. The log of these entries is also the audit trail.
struct LogEntry {
  std::uint64_t seq = 0;     // sequence number, starting at 1
  std::uint64_t prev = 0;    // sequence number of the preceding log entry; 0 for the first entry
  std::uint64_t epoch = 0;   // epoch of the leader lease at the time of writing
  std::int64_t time_ms = 0;  // Unix time by the writer's clock; no decision depends on it
  std::string node;          // the node that wrote the entry
  std::string author;  // name of the caller's token, or the node's name for changes that the node made itself
  std::string from;    // the caller's address; may be empty
  std::string key;     // idempotency key; may be empty
  std::string kind;
  std::string payload;  // the entry's content, as a JSON object
  bool operator==(const LogEntry&) const = default;
};

inline constexpr std::size_t kMaxEntryBytes = 128 * 1024;
inline constexpr std::size_t kMaxNameBytes = 128;  // limit for node names, author names and addresses
inline constexpr std::size_t kMaxKeyBytes = 255;

// Serializes an entry as one line of JSON, without a trailing newline.
std::string serialize(const LogEntry& entry);
[[nodiscard]] Result<LogEntry> parse_log_entry(std::string_view line);
// Returns true if the entry survives serialization and parse_log_entry() unchanged. An entry that does not
// would stop every node that reads it.
bool survives_round_trip(const LogEntry& entry);

}  // namespace meridian::control
