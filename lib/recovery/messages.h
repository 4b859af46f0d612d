#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::recovery {

// The messages by which a follower (an edge or a name server) and a control node settle entries that the log
// has lost. See docs/internals/control-log.md.

// The header of a stream request that carries the follower's HistoryMark.
inline constexpr std::string_view kMarkField = "Meridian-Known";
// The response header by which a node says that its log lacks that mark.
inline constexpr std::string_view kLostField = "Meridian-Lost-Entries";
inline constexpr std::string_view kReportPath = "/v1/recovery/report";

// Identifies the last log entry that a follower has applied.
struct HistoryMark {
  std::uint64_t era = 0;
  std::uint64_t seq = 0;
  std::uint64_t check = 0;  // the event stream's chain; for secrets, the entry's time or 0
  std::uint64_t ca = 0;     // hash of the oldest trusted CA certificate; 0 without a CA
  // The newest configuration version and the hash of its digest. They outlive the compaction of the entry.
  std::uint64_t config_version = 0;
  std::uint64_t config_hash = 0;
  auto operator<=>(const HistoryMark&) const = default;
};

// The text is six decimal numbers, separated by dots.
std::string serialize(const HistoryMark& mark);
std::optional<HistoryMark> parse_history_mark(std::string_view text);

// Parts of the fleet's state as JSON, by key. An empty text means that the part does not exist. A key is one
// of the two below, or a prefix followed by a name.
using Records = std::map<std::string, std::string>;
inline constexpr const char* kConfigKey = "config";    // wire::FleetConfigVersions
inline constexpr const char* kSecretsKey = "secrets";  // [[name, value in base64], ...]
inline constexpr const char* kDrainPrefix = "drains/";
inline constexpr const char* kEdgePrefix = "edges/";
inline constexpr const char* kVerdictPrefix = "verdicts/";

// Parses JSON as large as a snapshot. Returns JSON null if the text is empty or malformed.
wire::Json parse_record(std::string_view text);
// Returns JSON null if the member is absent.
const wire::Json& member_of(const wire::Json& object, std::string_view name);
void write_records(const Records& records, wire::JsonWriter& to);
std::optional<Records> read_records(const wire::Json& json);
std::string digest_of(const Records& records);

// The records that a follower uses in place of the log's.
struct HoldReport {
  HistoryMark mark;
  std::string digest;              // digest_of() the records
  std::optional<Records> records;  // sent only if the node asks for them
  bool operator==(const HoldReport&) const = default;
};

struct HoldAnswer {
  bool wants_records = false;
  // The follower gives up the keys in `released` once it has applied the entry `seq` of `era`.
  std::uint64_t era = 0;
  std::uint64_t seq = 0;
  std::set<std::string> released = {};
  bool operator==(const HoldAnswer&) const = default;
};

// The parsers ignore unknown members. Their errors never quote a record.
std::string serialize(const HoldReport& report);
std::string serialize(const HoldAnswer& answer);
[[nodiscard]] Result<HoldReport> parse_hold_report(std::string_view text);
[[nodiscard]] Result<HoldAnswer> parse_hold_answer(std::string_view text);

}  // namespace meridian::recovery
