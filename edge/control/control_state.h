#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/control/follower.h"
#include "edge/control/journal.h"
#include "edge/control/purge_sink.h"
#include "edge/control/recent_events.h"
#include "edge/tiers/ssd/disk.h"
#include "lib/wire/event.h"
#include "lib/wire/json.h"
#include "lib/wire/report.h"

namespace meridian::edge {

// Receives the control plane's data other than purges: configuration, membership, authorities. Called with
// everything that is known at the start, and again when this process takes over the state from another one.
// Receiving the same data twice must do no harm. On the thread that calls ControlState.
class ControlSubscriber {
 public:
  using SnapshotSections = std::vector<std::pair<std::string, std::string>>;  // name and JSON
  virtual ~ControlSubscriber() = default;
  // The complete data as of `seq`, which replaces everything before. `is_other_history`: the control plane's
  // log is a different one than before, and older numbers mean nothing.
  virtual void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) = 0;
  // A delta of another kind than "purge".
  virtual void on_delta(const wire::Event& delta) = 0;
};
// The limits for parsing the data that subscribers receive.
wire::JsonLimits snapshot_json_limits();

// The edge's knowledge of its control plane, stored in a folder so that it survives the process. Events
// become durable, then visible, then acknowledged, in this order. An event that could not be made durable is
// still applied, but not acknowledged, because a purge must work even if the disk does not. When the disk
// works again, the missing events are requested again.
//
// Only the process that holds the folder's lock writes. Another process (the old or the new one during an
// upgrade) reads the folder, follows the nodes itself and acknowledges nothing. Such a process trusts no
// stored object, because the lock's holder may have acknowledged purges that this one has not seen yet.
//
// Blocking on the disk; one thread at a time. Owns the files, not the sink and the subscribers, which outlive
// it.
class ControlState {
 public:
  struct Options {
    std::string folder;
    // Size at which entries that are no longer needed are dropped.
    std::uint64_t journal_bytes = 16 * 1024 * 1024;
    std::size_t recent_bytes = 4 * 1024 * 1024;  // of events for neighbours
    // Stored objects outlive this process (SSD, memcached). Without a journal they cannot be trusted.
    bool has_persistent_tiers = false;
  };
  // The number of purges that remain when the journal is compacted. The oldest are dropped.
  static constexpr std::size_t kMaxPurges = EventLogCursor::kMaxPurges;
  static constexpr std::size_t kMaxPurgeBytes = 16 * 1024 * 1024;

  ControlState(ssd::Disk& disk, Options options, PurgeSink& sink);
  ~ControlState();
  ControlState(const ControlState&) = delete;
  ControlState& operator=(const ControlState&) = delete;

  // Call this before open(). Subscribers are called in this order.
  void subscribe(ControlSubscriber& subscriber) { subscribers_.push_back(&subscriber); }
  // Reads the folder and applies its content. Never fails: trouble() describes the problem.
  void open();
  // Whether this process writes the journal.
  bool owns_journal() const { return lock_ != nullptr; }
  // Whether another process writes it.
  bool is_journal_locked_elsewhere() const { return is_locked_elsewhere_; }
  // Tries to become the process that writes. Returns true when this call succeeded; everything has then been
  // read again.
  bool try_lock_journal();
  // Whether events were applied that are missing in the journal, because a write failed.
  bool has_unsaved_events() const { return has_unsaved_events_; }
  // Tries to write the journal again. Returns true on success; ask_from() is then the end of the journal.
  bool retry_journal_write();
  // Lets another process write the journal. This one continues to follow without writing.
  void release_journal();

  // The position up to which everything is durable and visible, and may be acknowledged. Empty as long as the
  // disk does not accept the data that was read from it at the start.
  LogPosition durable_position() const { return is_durability_unknown_ ? LogPosition{} : durable_; }
  // The position from which to request further events. Returns nullopt if the edge has to request a snapshot.
  std::optional<LogPosition> resume_position() const;
  // The same position as the query of a stream request. Never empty: the query names the edge's position, so
  // that the first event of the answer shows whether the position belongs to the node's history.
  // `wants_snapshot`: requests a snapshot even if none is needed.
  std::string stream_query(bool wants_snapshot) const;
  // Whether a snapshot would make the journal shorter.
  bool wants_snapshot() const { return wants_snapshot_; }
  const EventLogCursor& follower() const { return follower_; }
  std::uint64_t epoch() const { return follower_.epoch(); }
  const RecentEvents& recent_events() const { return recent_; }

  struct ApplyResult {
    // The result for the last event that was examined. After an event that could not be applied, no further
    // ones are.
    EventRelation follows = EventRelation::kKnown;
    bool all_applied = true;  // every event was applied or already known
    std::size_t applied = 0;  // deltas and snapshots
  };
  // `is_answer`: the first event is the beginning of a node's answer to our position; see Follower::decide().
  ApplyResult apply_events(std::span<const wire::Event> events, bool is_answer);

  // The reason why the journal cannot be written; empty while it can.
  const std::string& journal_error() const { return journal_error_; }
  // Whether every stored object must be revalidated.
  bool distrusts_cache() const { return distrusts_cache_; }
  struct Counts {
    std::uint64_t snapshots = 0;
    std::uint64_t other_histories = 0;
    std::uint64_t failures = 0;  // of the journal
    std::uint64_t widened = 0;
    std::uint64_t damaged = 0;  // journals that were damaged at the start
  };
  const Counts& counts() const { return counts_; }
  // Purges that this edge could not read completely and has widened, ordered by seq. Only a bounded number of
  // the newest is kept.
  const std::vector<wire::WidenedPurge>& widened_purges() const { return widened_purges_; }
  void erase_widened_purges(std::uint64_t up_to_seq);

 private:
  struct Batch {
    std::vector<Journal::Record> records;
    std::vector<const wire::Event*> deltas;
  };
  struct JournalReplay;
  void load();
  void salvage_journal(std::size_t count);
  void commit(Batch& batch, ApplyResult& taken);
  void apply_snapshot(const wire::Event& event, const StreamSnapshot& snapshot, bool is_other_history,
                      ApplyResult& taken);
  std::vector<Journal::Record> snapshot_records(const wire::Event& event, const StreamSnapshot& snapshot,
                                                bool is_other_history) const;
  bool save(const std::vector<Journal::Record>& records);
  bool record_write_result(const Result<void>& written);
  void mark_durable();
  void compact_journal();
  void parse_and_add_purge(std::uint64_t seq, std::int64_t time_ms, std::string_view payload,
                           std::vector<SequencedPurge>& to);
  void apply_purges(std::vector<SequencedPurge> purges, std::uint64_t up_to_seq);
  void apply_deltas(std::span<const wire::Event* const> deltas);
  void update_cache_distrust();

  ssd::Disk& disk_;
  const Options options_;
  PurgeSink& sink_;
  std::vector<ControlSubscriber*> subscribers_;
  std::unique_ptr<ssd::DiskFile> lock_;
  bool is_locked_elsewhere_ = false;  // another process has the lock
  Journal journal_;
  // The readable records of a damaged journal. They replace the journal at the next write.
  std::vector<Journal::Record> salvaged_;
  EventLogCursor follower_;
  LogPosition durable_;
  bool is_durability_unknown_ = false;  // the data that was read may exist only in the page cache
  std::uint64_t durable_epoch_ = 0;
  bool has_unsaved_events_ = false;  // events were applied that the journal lacks
  bool is_fresh_ = true;             // no event was ever applied
  bool may_lack_purges_ = false;     // purges are missing until a snapshot comes
  bool wants_snapshot_ = false;
  bool distrusts_cache_ = false;
  RecentEvents recent_;
  std::string journal_error_;
  std::vector<wire::WidenedPurge> widened_purges_;
  Counts counts_;
};

}  // namespace meridian::edge
