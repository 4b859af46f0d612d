#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/control/journal.h"
#include "lib/base/result.h"
#include "lib/wire/event.h"
#include "lib/wire/purge_retention.h"

namespace meridian::edge {

// The payload of a journal record that states up to which sequence number purges may be missing.
struct PurgeFloorRecord {
  std::uint64_t era = 0;        // generation of the control plane's log; see StreamSnapshot
  std::uint64_t floor = 0;      // era plus sequence number up to which purges may be missing
  std::uint64_t forgotten = 0;  // sequence number up to which purges may have been dropped from the journal
};
std::string serialize_purge_floor_record(const PurgeFloorRecord& floor);
std::string serialize_snapshot_section(std::string_view name, std::string_view value);

struct PurgeRecord {
  std::uint64_t seq = 0;
  std::int64_t time_ms = 0;  // time at which the purge was logged; 0 if unknown
  std::string payload;
};
std::string serialize_purge_record(const PurgeRecord& purge);
[[nodiscard]] Result<PurgeFloorRecord> parse_purge_floor_record(std::string_view text);
[[nodiscard]] Result<PurgeRecord> parse_purge_record(std::string_view text);
[[nodiscard]] Result<std::pair<std::string, std::string>> parse_snapshot_section(std::string_view text);

// Builds the records of a compacted journal from an old journal or a snapshot. Keeps the newest purges up to
// a count and size limit, using wire::PurgeRetention.
class JournalCompactor {
 public:
  JournalCompactor(std::size_t max_purges, std::size_t max_bytes) : retention_(max_purges, max_bytes) {}

  // Adds a record of the old journal. Records that cannot be parsed are ignored; the reader has already
  // handled them.
  void add_record(Journal::Kind kind, std::string_view text);
  // Like add_record(), but adds only purge records up to sequence number `up_to`, and floor records of the
  // current log era.
  void add_purge_record_up_to(Journal::Kind kind, std::string_view text, std::uint64_t up_to);
  void add_purge(PurgeRecord purge);

  // Returns the size of all non-purge changes since the last snapshot. They are retained until the next
  // snapshot replaces them.
  std::size_t non_purge_delta_bytes() const { return non_purge_delta_bytes_; }

  // Returns the records and leaves this object empty.
  std::vector<Journal::Record> build_records();

  PurgeFloorRecord floor;
  std::vector<std::pair<std::string, std::string>> members;
  wire::Event position;  // log position of the compacted journal; only seq, chain, epoch and time are used

 private:
  void add_non_purge_delta(std::string_view text);

  wire::PurgeRetention retention_;
  std::deque<wire::PurgeRetention::Item> purges_;
  std::vector<std::string> changes_;
  std::size_t non_purge_delta_bytes_ = 0;
  bool is_suspect_ = false;
};

}  // namespace meridian::edge
