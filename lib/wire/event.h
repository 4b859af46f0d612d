#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/wire/json.h"

// The events that a control plane sends to its edges, as lines of JSON (`GET /v1/stream`,
// application/x-ndjson). Pure functions.
//
//   {"event":"snapshot","epoch":3,"seq":120,"chain":"8a1f...","time_ms":...,"state":{...}}
//   {"event":"delta","epoch":3,"seq":121,"prev":120,"chain":"03bc...","time_ms":...,"kind":"purge",
//    "payload":{...}}     (in one line)
//   {"event":"heartbeat","epoch":3,"seq":121,"chain":"03bc...","time_ms":...}
//   {"event":"heartbeat","epoch":3,"seq":121,"chain":"03bc...","time_ms":...,"current":false}
//
// - `seq` is the position in the control plane's log.
// - `prev` is the `seq` of the preceding event. Numbers between the two belong to log entries that do not
//   concern edges.
// - `chain` is a checksum of all deltas up to `seq`, in order. Two programs with the same `seq` and `chain`
//   have seen the same history.
// - `epoch` is the leader's term. An epoch older than the last one comes from a node that is no longer the
//   leader.
// - `current` is false if the sending node cannot reach its log store. The log may then have newer entries
//   that this node cannot deliver.
//
// An edge asks for a snapshot if a delta's `prev` is not its own position, or if `chain` differs from the
// checksum that it has computed. It has then missed events or follows a different history.
namespace meridian::wire {

struct ControlStreamEvent {
  enum class Type : std::uint8_t { kSnapshot, kDelta, kHeartbeat };
  Type type = Type::kHeartbeat;
  std::uint64_t epoch = 0;
  std::uint64_t seq = 0;
  std::uint64_t prev = 0;  // deltas only: `seq` of the preceding event
  std::uint64_t chain = 0;
  std::int64_t time_ms = 0;  // Unix time at which the entry was logged, or the heartbeat was sent
  bool is_current = true;    // heartbeats only: false if the sending control node cannot reach its log store
  std::string kind;          // deltas only: the entry kind, such as "purge"
  std::string body;          // JSON payload of a delta, or JSON state of a snapshot
  bool operator==(const ControlStreamEvent&) const = default;
};
std::string_view name_of(ControlStreamEvent::Type type);

// Maximum accepted length of an event line. Snapshots are the longest events.
inline constexpr std::size_t kMaxEventBytes = 64 * 1024 * 1024;
inline constexpr std::size_t kMaxKindBytes = 32;

// Returns the event as one line without a trailing newline. `body` must contain no newlines; JsonWriter and
// Json write none.
std::string serialize(const ControlStreamEvent& event);
[[nodiscard]] Result<ControlStreamEvent> parse_event(std::string_view line);

// Returns the running checksum `chain`, extended by one more log entry. `payload` is the entry's serialized
// text.
//
// `time_ms` is part of the hash. If the log loses a purge and an identical purge later gets the same `seq`,
// the checksums still differ.
std::uint64_t extend_log_checksum(std::uint64_t chain, std::uint64_t seq, std::int64_t time_ms,
                                  std::string_view kind, std::string_view payload);

// Converts a chain checksum to and from 16 hex digits, because not all JSON parsers preserve 64-bit integers.
std::string format_chain_checksum(std::uint64_t chain);
[[nodiscard]] Result<std::uint64_t> parse_chain_checksum(std::string_view text);

}  // namespace meridian::wire
