#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/control/control_event_journal.h"
#include "edge/control/event_log_cursor.h"
#include "edge/control/purge_sink.h"
#include "edge/control/recent_event_buffer.h"
#include "edge/tiers/ssd/disk.h"
#include "lib/recovery/retained_state.h"
#include "lib/wire/event.h"
#include "lib/wire/json.h"
#include "lib/wire/report.h"

namespace meridian::edge {

// Receives the control plane's data other than purges: configuration, membership and CAs. Called with the
// full state at startup, and again when this process takes over from another. Implementations must be
// idempotent. Called on the thread that uses ControlState.
class ControlSubscriber {
 public:
  // (name, JSON) of each snapshot section.
  using SnapshotSections = std::vector<std::pair<std::string, std::string>>;
  virtual ~ControlSubscriber() = default;
  // Receives the complete state as of `seq`, replacing all earlier data. `is_other_history` is true if the
  // control plane's log was replaced, so that older sequence numbers are meaningless.
  virtual void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) = 0;
  // Receives a delta event other than a purge.
  virtual void on_delta(const wire::ControlStreamEvent& delta) = 0;
};
// Returns the JSON limits for parsing the data that subscribers receive.
wire::JsonLimits snapshot_json_limits();

// The edge's persistent copy of the control plane's state. Each event is written to disk, then applied, then
// acknowledged.
//
// If the write fails, the event is applied but not acknowledged, because a purge must work even if the disk
// fails. When the disk recovers, the missing events are requested again.
//
// During an upgrade, two processes share the directory. Only the one that holds its lock writes. The other
// reads the directory, receives events from the control nodes itself, and acknowledges nothing. It
// revalidates every cached object, because the lock holder may have acknowledged purges that it has not seen
// yet.
//
// Blocks on disk I/O; not thread-safe. The sink and the subscribers must outlive it.
class ControlState {
 public:
  struct Options {
    std::string folder;
    // Journal size that triggers compaction.
    std::uint64_t journal_bytes = 16 * 1024 * 1024;
    std::size_t recent_bytes = 4 * 1024 * 1024;  // size of the event buffer served to neighboring edges

    // True if cached objects outlive this process (SSD, memcached). Without a journal they cannot be trusted.
    bool has_persistent_tiers = false;
  };
  // Maximum number of purges that are kept when the journal is compacted. The oldest are dropped.
  static constexpr std::size_t kMaxPurges = EventLogCursor::kMaxPurges;
  static constexpr std::size_t kMaxPurgeBytes = 16 * 1024 * 1024;

  ControlState(ssd::Disk& disk, Options options, PurgeSink& sink);
  ~ControlState();
  ControlState(const ControlState&) = delete;
  ControlState& operator=(const ControlState&) = delete;

  // Adds a subscriber; call before load_stored_state(). Subscribers are notified in the order of
  // registration.
  void subscribe(ControlSubscriber& subscriber) { subscribers_.push_back(&subscriber); }
  // Reads the stored state and applies it. Never fails; journal_error() describes any problem.
  void load_stored_state();
  // Returns true if this process holds the journal lock.
  bool owns_journal() const { return lock_ != nullptr; }
  // Returns true if another process holds the journal lock.
  bool is_journal_locked_elsewhere() const { return is_locked_elsewhere_; }
  // Tries to acquire the journal lock. Returns true if this call acquired it, in which case the state has
  // been reloaded.
  bool try_lock_journal();
  // Returns true if a write has failed, so that the journal lacks some of the applied events.
  bool has_unsaved_events() const { return has_unsaved_events_; }
  // Retries writing the journal. Returns true on success; resume_position() is then the end of the journal.
  bool retry_journal_write();
  // Releases the journal lock to another process. This process keeps following events without writing.
  void release_journal_lock();

  // Returns the log position that may be acknowledged: all events up to it are applied and on disk. Returns
  // an empty position until the journal read at startup has been rewritten to disk.
  LogPosition durable_position() const { return is_durability_unknown_ ? LogPosition{} : durable_; }
  // Returns the position from which to request further events, or nullopt if the edge needs a snapshot.
  std::optional<LogPosition> resume_position() const;
  // Returns the query string for requesting the event stream. It includes the last event that this edge has
  // applied, if any. The node's first event then shows whether its log contains that event. `wants_snapshot`
  // forces a snapshot.
  std::string event_stream_query_string(bool wants_snapshot) const;
  // Returns true if the journal holds many non-purge events, which only a new snapshot of the full state can
  // replace.
  bool should_request_snapshot() const { return should_request_snapshot_; }
  const EventLogCursor& log_cursor() const { return log_cursor_; }
  std::uint64_t leader_epoch() const { return log_cursor_.leader_epoch(); }
  const RecentEventBuffer& recent_events() const { return recent_; }

  struct ApplyResult {
    // How the last examined event relates to this edge's log position. If `all_applied` is false, this is why
    // processing stopped.
    EventRelation last_relation = EventRelation::kKnown;
    bool all_applied = true;  // every event was applied or already known
    std::size_t applied = 0;  // number of deltas and snapshots applied
  };
  // Persists and applies events from the control plane. Set `is_answer` if `events` begins a new stream, and
  // that stream was requested from this edge's current log position. See EventLogCursor::classify_event().
  // Set `is_lost` if that stream's response had the header recovery::kLostField.
  ApplyResult apply_events(std::span<const wire::ControlStreamEvent> events, bool is_answer,
                           bool is_lost = false);

  // Subscribers get all events through this filter.
  recovery::RetainedState& retained_state() { return retained_; }
  recovery::HistoryMark history_mark() const {
    return retained_.mark_at(log_cursor_.log_era(), log_cursor_.position().seq, log_cursor_.position().chain);
  }

  // Returns the reason why the journal cannot be written, or "" if it can.
  const std::string& journal_error() const { return journal_error_; }
  // Returns true if every cached object must be revalidated.
  bool must_revalidate_cache() const { return must_revalidate_cache_; }
  // While the log lists this edge as stopped, purges complete without it, so it trusts no cached object.
  void set_listed_as_stopped(bool on) {
    is_listed_as_stopped_ = on;
    update_revalidation_flag();
  }
  bool is_listed_as_stopped() const { return is_listed_as_stopped_; }
  // A starting edge trusts no cached object while it asks for the purges that it has missed.
  void set_catching_up(bool on) {
    is_catching_up_ = on;
    update_revalidation_flag();
  }
  struct Counts {
    std::uint64_t snapshots = 0;
    std::uint64_t other_histories = 0;
    std::uint64_t failures = 0;  // failed journal operations
    std::uint64_t widened = 0;
    std::uint64_t damaged = 0;  // journals found damaged at startup
  };
  const Counts& counts() const { return counts_; }
  // Returns the newest purges whose scope was widened because this edge could not fully parse them, ordered
  // by sequence number.
  const std::vector<wire::OverAppliedPurge>& widened_purges() const { return widened_purges_; }
  void erase_widened_purges(std::uint64_t up_to_seq);

 private:
  struct Batch {
    std::vector<ControlEventJournal::Record> records;
    std::vector<const wire::ControlStreamEvent*> deltas;
  };
  struct JournalReplay;
  void load_journal();
  void salvage_damaged_journal(std::size_t count);
  void persist_and_apply_batch(Batch& batch, ApplyResult& taken);
  void apply_snapshot(const wire::ControlStreamEvent& event, ControlPlaneSnapshot snapshot,
                      bool is_other_history, bool is_lost, ApplyResult& taken);
  std::vector<ControlEventJournal::Record> journal_records_for_snapshot(const wire::ControlStreamEvent& event,
                                                                        const ControlPlaneSnapshot& snapshot,
                                                                        bool is_other_history) const;
  bool append_to_journal(const std::vector<ControlEventJournal::Record>& records);
  bool record_write_result(const Result<void>& written);
  void mark_position_durable();
  void compact_journal();
  void parse_and_add_purge(std::uint64_t seq, std::int64_t time_ms, std::string_view payload,
                           std::vector<SequencedPurge>& to);
  void apply_purges(std::vector<SequencedPurge> purges, std::uint64_t up_to_seq);
  void apply_deltas(std::span<const wire::ControlStreamEvent* const> deltas);
  void notify_delta(const wire::ControlStreamEvent& delta);
  void update_revalidation_flag();

  ssd::Disk& disk_;
  const Options options_;
  PurgeSink& sink_;
  std::vector<ControlSubscriber*> subscribers_;
  std::unique_ptr<ssd::DiskFile> lock_;
  bool is_locked_elsewhere_ = false;  // another process has the lock
  ControlEventJournal journal_;
  // The readable records of a damaged journal. They replace the journal at the next write.
  std::vector<ControlEventJournal::Record> salvaged_;
  EventLogCursor log_cursor_;
  recovery::RetainedState retained_;
  bool is_listed_as_stopped_ = false, is_catching_up_ = false;
  LogPosition durable_;
  // True while the journal may not be on disk, for example only in the page cache; nothing is acknowledged
  // then.
  bool is_durability_unknown_ = false;
  std::uint64_t durable_epoch_ = 0;
  bool has_unsaved_events_ = false;  // true if some applied events are missing from the journal
  bool is_fresh_ = true;             // true until the first event is applied
  bool may_lack_purges_ = false;     // purges may be missing until a snapshot arrives
  bool should_request_snapshot_ = false;
  bool must_revalidate_cache_ = false;
  RecentEventBuffer recent_;
  std::string journal_error_;
  std::vector<wire::OverAppliedPurge> widened_purges_;
  Counts counts_;
};

}  // namespace meridian::edge
