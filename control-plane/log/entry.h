#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::control {

// One change of the cluster in the log, with who made it and when: the log is the audit trail.
struct LogEntry {
  std::uint64_t seq = 0;     // 1 is the first
  std::uint64_t prev = 0;    // of the entry before; 0 for the first
  std::uint64_t epoch = 0;   // of the leader's lease that was in force
  std::int64_t time_ms = 0;  // by the writer's clock, since the Unix epoch; no decision depends on it
  std::string node;          // the node that wrote the entry
  std::string author;        // name of the caller's token; for changes of its own, the node's name
  std::string from;          // the caller's address; may be empty
  std::string key;           // idempotency key; may be empty
  std::string kind;
  std::string payload;  // JSON, an object
  bool operator==(const LogEntry&) const = default;
};

inline constexpr std::size_t kMaxEntryBytes = 128 * 1024;
inline constexpr std::size_t kMaxNameBytes = 128;  // of a node, an author, an address
inline constexpr std::size_t kMaxKeyBytes = 255;

// One line of JSON without its end.
std::string serialize(const LogEntry& entry);
[[nodiscard]] Result<LogEntry> parse_entry(std::string_view line);
// Whether parse_entry() reads the line of an entry as this very entry. Any other entry in the log would stop
// every node that reads it.
bool survives_round_trip(const LogEntry& entry);

}  // namespace meridian::control
