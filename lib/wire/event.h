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
// A delta follows the event with the sequence number `prev`. Numbers between the two belong to log entries
// that do not concern edges. `chain` is a checksum of all deltas up to `seq`, in order: two programs with the
// same `seq` and `chain` have seen the same history. If a delta's `prev` is not the edge's own position, or
// its `chain` differs from the one that the edge has computed, the edge has missed events or follows a
// different history. The edge then asks for a snapshot. An epoch older than the last one comes from a node
// that is no longer the leader. A node that does not reach its store is not current: it relays no leader's
// entries, and the log may have advanced elsewhere.
namespace meridian::wire {

struct Event {
  enum class Type : std::uint8_t { kSnapshot, kDelta, kHeartbeat };
  Type type = Type::kHeartbeat;
  std::uint64_t epoch = 0;
  std::uint64_t seq = 0;
  std::uint64_t prev = 0;  // of a delta
  std::uint64_t chain = 0;
  std::int64_t time_ms = 0;  // when it was logged; of a heartbeat, when it was sent; since the Unix epoch
  bool is_current = true;    // of a heartbeat
  std::string kind;          // of a delta: "purge", ...
  std::string body;          // the payload of a delta or the state of a snapshot: JSON
  bool operator==(const Event&) const = default;
};
std::string_view name_of(Event::Type type);

// Longest line that is accepted. Snapshots are the longest.
inline constexpr std::size_t kMaxEventBytes = 64 * 1024 * 1024;
inline constexpr std::size_t kMaxKindBytes = 32;

// Returns the line without its end. `body` must have no line ends; JsonWriter and Json write none.
std::string serialize(const Event& event);
[[nodiscard]] Result<Event> parse_event(std::string_view line);

// The chain after one more delta. `payload` is the text in the line. The time distinguishes a purge from an
// identical one that took its place after the log had lost the first.
std::uint64_t next_chain_checksum(std::uint64_t chain, std::uint64_t seq, std::int64_t time_ms,
                                  std::string_view kind, std::string_view payload);

// "00000000000000ff" and back; JSON's numbers are not safe with 64 bits everywhere.
std::string format_chain_checksum(std::uint64_t chain);
[[nodiscard]] Result<std::uint64_t> parse_chain_checksum(std::string_view text);

}  // namespace meridian::wire
