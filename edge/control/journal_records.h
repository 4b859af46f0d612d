#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/control/control_event_journal.h"
#include "lib/base/result.h"
#include "lib/wire/event.h"
#include "lib/wire/purge_retention.h"

namespace meridian::edge {

// The payload of a ControlEventJournal::Kind::kFloor record. It marks the point in the log before which this
// edge may lack purges.
struct PurgeFloorRecord {
  // Base number of the control plane's log, which is higher for each new log; see ControlPlaneSnapshot.
  std::uint64_t era = 0;
  // This edge may lack purges up to this number, which is `era` plus a log sequence number.
  std::uint64_t floor = 0;
  // Purges up to this log sequence number (without `era`) may have been dropped from the journal.
  std::uint64_t forgotten = 0;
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
// a count and size limit, using wire::PurgeRetentionPolicy.
class JournalCompactor {
 public:
  JournalCompactor(std::size_t max_purges, std::size_t max_bytes) : retention_(max_purges, max_bytes) {}

  // Adds a record of the journal that is being compacted. Ignores a record that cannot be parsed, because
  // loading the journal has already handled that damage.
  void add_record(ControlEventJournal::Kind kind, std::string_view text);
  // Like add_record(), but ignores all records except:
  // - purges with a sequence number up to `up_to`
  // - PurgeFloorRecords whose era equals `floor.era`, which therefore belong to the current log
  void add_purge_record_up_to(ControlEventJournal::Kind kind, std::string_view text, std::uint64_t up_to);
  void add_purge(PurgeRecord purge);

  // Returns the size of all non-purge changes since the last snapshot. They are retained until the next
  // snapshot replaces them.
  std::size_t non_purge_delta_bytes() const { return non_purge_delta_bytes_; }

  // Returns the records and leaves this object empty.
  std::vector<ControlEventJournal::Record> build_records();

  PurgeFloorRecord floor;
  std::vector<std::pair<std::string, std::string>> members;
  wire::ControlStreamEvent
      position;  // log position of the compacted journal; only seq, chain, epoch and time are used

 private:
  void add_non_purge_delta(std::string_view text);

  wire::PurgeRetentionPolicy retention_;
  std::deque<wire::PurgeRetentionPolicy::Item> purges_;
  std::vector<std::string> changes_;
  std::size_t non_purge_delta_bytes_ = 0;
  bool is_suspect_ = false;
};

}  // namespace meridian::edge
