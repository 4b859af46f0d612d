#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <thread>
#include <vector>

#include "edge/tiers/ssd/buffers.h"
#include "edge/tiers/ssd/disk.h"
#include "edge/tiers/ssd/health.h"
#include "edge/tiers/ssd/index.h"
#include "edge/tiers/ssd/record.h"
#include "edge/tiers/ssd/segment_format.h"
#include "edge/tiers/ssd/segments.h"
#include "lib/base/mutex.h"

namespace meridian::ssd {

// The objects that the parts of a tier share. Owned by the tier, which outlives them.
struct TierContext {
  TierContext(DiskFile& file_in, const FileLayout& geometry_in, const Keyring& keyring_in,
              RecordIndex& index_in, SegmentTable& segments_in, Counters& counters_in, DiskHealth& health_in)
      : file(file_in),
        geometry(geometry_in),
        keyring(keyring_in),
        index(index_in),
        segments(segments_in),
        counters(counters_in),
        health(health_in) {}
  DiskFile& file;
  const FileLayout& geometry;
  const Keyring& keyring;
  RecordIndex& index;
  SegmentTable& segments;
  Counters& counters;
  DiskHealth& health;

  RecordAddress record_address(std::uint64_t offset) const {
    const std::uint32_t segment = geometry.segment_of(offset);
    const std::uint64_t generation = segments.generation(segment);
    return {geometry.identity, generation, segments.salt(segment), offset};
  }
};

// The log to which records are appended: first to batches in memory, which a separate thread writes in order.
// Records take effect in the order of the log, in the index and after a restart; one lock guarantees that. A
// record can be read as soon as it has been appended.
//
// A record that leaves the index also leaves the log: by a tombstone, or with its segment, which is blanked
// on disk before its records are forgotten. So a record that is missing in the index needs no tombstone to
// stay away.
//
// Any thread may append. The lock is held while one record is copied, or for a limited number of tombstones.
// Nothing blocks on the disk: when too many batches are waiting, an append fails with kFull.
class SegmentLog {
 public:
  struct Limits {
    std::uint64_t batch_bytes = 1 << 20;
    std::uint64_t buffer_bytes = 32 << 20;  // for all waiting batches
    // How long a batch may wait to be filled, and a removal to be made durable.
    std::int64_t write_after_ms = 1000;
    std::size_t free_segments = 3;  // kept free by the cleaner
    bool held = false;              // nothing reaches the disk before begin_writing()
  };
  enum class AppendResult : std::uint8_t {
    kDone,
    kFull,        // no memory or no free segment at the moment; see when_room()
    kOff,         // the disk cannot be written
    kSuperseded,  // another record has replaced it, or it is no longer valid
  };

  // Finishes the segments that recovery found unfinished, and blanks those that recovery has dropped.
  SegmentLog(const TierContext& shared, const Limits& limits, RecoveryResult recovered);
  // Writes all waiting data and finishes the open segment.
  ~SegmentLog();
  SegmentLog(const SegmentLog&) = delete;
  SegmentLog& operator=(const SegmentLog&) = delete;

  // Called under the log's lock, before anything changes, and again when the record can be found. Suppose one
  // thread stores a record, while another first makes this return false and then removes the record: then at
  // least one of them sees what the other has done. The function must be short, and take no lock that is held
  // while the log is called. May be empty.
  using StillValid = std::function<bool()>;
  // Appends a record and makes it visible to readers.
  AppendResult put(const RecordSource& source, const StillValid& still_valid = {}) EXCLUDES(mutex_);
  // Appends a record again, if the index still refers to it at `from`, and replaces the old one.
  AppendResult reinsert(const RecordSource& source, std::uint64_t from) EXCLUDES(mutex_);
  // Removes a record. The record's hash finds nothing from now on. After a restart the same is true once a
  // later flush() has returned true, or without a flush after `write_after_ms` and the time that the disk
  // needs to write the waiting data.
  void remove(std::uint64_t hash) EXCLUDES(mutex_);
  // The same for a record that turned out to be useless, if the hash still refers to `offset`.
  void remove_at(std::uint64_t hash, std::uint64_t offset) EXCLUDES(mutex_);
  // Calls `done` on the log's thread. True: all earlier removals are durable, and so are all earlier appends,
  // except for records that can no longer be found, and those that a failed sync has left in doubt.
  void flush(std::function<void(bool)> done) EXCLUDES(mutex_);
  // Calls `call` once, on the log's thread, when it is worth trying again after kFull.
  void notify_when_writable(std::function<void()> call) EXCLUDES(mutex_);

  // --- when one process takes the file over from another ---
  // Finishes the open segment and appends nothing more. Calls `done` on the log's thread. True: the file has
  // everything that was appended, and all removals.
  void finish_for_handover(std::function<void(bool)> done) EXCLUDES(mutex_);
  // Appends again after finish(). The file must be as it was then.
  void resume_writing() EXCLUDES(mutex_);
  // Ends Limits::held. A log that is destroyed before has never written anything.
  void begin_writing() EXCLUDES(mutex_);

  // The bytes at an offset, as long as they are not written to disk.
  struct BufferedBytes {
    Ref<AlignedBuffer> memory;
    char* bytes = nullptr;
    std::uint64_t available = 0;
  };
  std::optional<BufferedBytes> find_buffered(std::uint64_t offset) EXCLUDES(mutex_);

  std::uint64_t used_bytes() const EXCLUDES(mutex_);
  // The memory of all batches that are not written yet.
  std::uint64_t buffered_bytes() const { return pool_->used_bytes(); }
  std::uint64_t generation() const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return head_.generation;
  }

  // --- for the cleaner --- The cleaner's next task: to prepare a segment for being freed, or to forget one
  // that has been blanked on disk.
  struct CleanerTask {
    std::uint32_t segment = 0;
    bool is_erased = false;
  };
  // Waits for a task; returns nothing when the log stops.
  std::optional<CleanerTask> wait_for_cleaner_task() EXCLUDES(mutex_);
  // Blanks the segment on disk, after everything that was appended before. `moved`: some of its records were
  // written again and must become durable first. The segment comes back as a task: either blanked, or to be
  // prepared again.
  void erase_segment(std::uint32_t segment, bool moved) EXCLUDES(mutex_);
  void mark_segment_free(std::uint32_t segment) EXCLUDES(mutex_);
  // After kFull: waits some time for a batch to be written. Returns false if there is no free segment, which
  // only the caller can provide.
  bool wait_for_batch() EXCLUDES(mutex_);
  // Makes wait_for_chore() return.
  void stop_cleaning() EXCLUDES(mutex_);
  // Whether the cleaner has something to do.
  bool needs_cleaning() const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return cleaning_ || segments_being_freed_ > 0 || (needs_free_segments() && segments_.sealed_count() > 0);
  }

 private:
  using TimePoint = std::chrono::steady_clock::time_point;
  // The thread's next task.
  struct Job {
    enum class Kind : std::uint8_t {
      kBatch,            // writes `memory`
      kEnd,              // writes the table of contents of a segment
      kEraseForCleaner,  // blanks a segment
      kBlank,            // the same for a segment that recovery has dropped; the cleaner does not wait for it
      kSync,             // makes written data durable
    };
    Kind kind = Kind::kSync;
    SegmentHead head = {};  // the segment concerned
    Ref<AlignedBuffer> memory = {};
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
    std::vector<TocEntry> entries = {};  // of the batch or the segment
    bool after_sync = false;             // of kGiveUp
    // For kSync: called with true if all earlier data is durable. May be empty.
    std::function<void(bool)> durable = {};
    bool is_sound = true;
    bool has_all_removals = true;
    std::size_t removals_left = 0;
  };
  // The last free segment is reserved for records that the cleaner writes again, and for tombstones. While it
  // is in use, nothing else is appended. Without the reserve, freeing segments under load would lose records
  // that are worth keeping.
  static constexpr std::size_t kReservedSegments = 1;
  // The number of waiting tombstones that are appended before the lock is released.
  static constexpr std::size_t kTombstonesAtOnce = 256;
  enum class AppendPriority : std::uint8_t { kAnyone, kReserved };
  bool has_segment(AppendPriority writer) const REQUIRES(mutex_) {
    if (writer == AppendPriority::kReserved) return head_.generation != 0 || segments_.free_count() > 0;
    return segments_.free_count() >= kReservedSegments + (head_.generation == 0 ? 1 : 0);
  }
  char* reserve(std::uint64_t bytes, AppendPriority writer, std::uint64_t* offset) REQUIRES(mutex_);
  bool fits_in_segment(std::uint64_t bytes) const REQUIRES(mutex_);
  bool open_batch() REQUIRES(mutex_);
  void close_batch() REQUIRES(mutex_);
  void close_segment() REQUIRES(mutex_);
  void enqueue_job(Job job) REQUIRES(mutex_);
  AppendResult append(const RecordSource& source, AppendPriority writer, RecordLocation* place)
      REQUIRES(mutex_);
  // Appends as many waiting tombstones as are allowed in one turn.
  void append_tombstones() REQUIRES(mutex_);
  bool append_tombstone(std::uint64_t hash) REQUIRES(mutex_);
  void queue_tombstone(std::uint64_t hash) REQUIRES(mutex_);
  void enqueue_sync(std::function<void(bool)> durable) REQUIRES(mutex_);
  bool can_append() const REQUIRES(mutex_);
  bool needs_free_segments() const REQUIRES(mutex_) {
    return segments_.free_count() + segments_being_freed_ < limits_.free_segments;
  }

  // The log's thread.
  void run();
  Job* next_job() EXCLUDES(mutex_);
  void wait_for_work() REQUIRES(mutex_);
  void check_deadlines() REQUIRES(mutex_);
  void run_job(Job& job) EXCLUDES(mutex_);
  int write(std::uint64_t offset, const char* from, std::uint64_t bytes);
  bool rewrite_segment_head(const SegmentHead& head);
  bool sync() EXCLUDES(mutex_);
  void write_batch(const Job& job) EXCLUDES(mutex_);
  void write_segment_end(const Job& job) EXCLUDES(mutex_);
  void write_progress_page(std::uint64_t generation);
  void erase_segment(const Job& job) EXCLUDES(mutex_);
  bool erase_on_disk(const ErasedSegmentMarker& given_up);
  void run_sync_job(Job& job) EXCLUDES(mutex_);
  bool requeue_after_tombstones(Job& job) EXCLUDES(mutex_);
  void discard_failed_batch(const Job& job) EXCLUDES(mutex_);
  void queue_tombstones(const std::vector<std::uint64_t>& hashes) EXCLUDES(mutex_);
  void fail_pending_flushes() EXCLUDES(mutex_);
  void finish_job() EXCLUDES(mutex_);

  const TierContext& shared_;
  SegmentTable& segments_;
  const Limits limits_;
  const std::shared_ptr<BufferPool> pool_;

  // Guards the records that wait to be written, and the order in which they take effect. Held while one
  // record is copied. Taken before the lock of a table of the index; readers take it only for records that
  // are not on the disk yet.
  mutable Mutex mutex_;
  CondVar work_;
  CondVar victim_;
  CondVar written_;
  SegmentHead head_ GUARDED_BY(mutex_);                       // of the open segment; generation 0: none
  std::uint64_t used_ GUARDED_BY(mutex_) = 0;                 // of the open segment, by closed batches
  std::vector<TocEntry> toc_ GUARDED_BY(mutex_);              // of the open segment
  Ref<AlignedBuffer> batch_ GUARDED_BY(mutex_);               // being filled
  std::uint64_t filled_ GUARDED_BY(mutex_) = 0;               // of it
  std::size_t batch_begin_ GUARDED_BY(mutex_) = 0;            // the first of its records in toc_
  TimePoint batch_due_ GUARDED_BY(mutex_);                    // when it is written at the latest
  std::deque<Job> jobs_ GUARDED_BY(mutex_);                   // the first may be under way
  std::vector<std::uint64_t> tombstones_ GUARDED_BY(mutex_);  // not yet in a batch
  // The time at which the oldest removal must be made durable; empty if all are durable.
  std::optional<TimePoint> removals_due_ GUARDED_BY(mutex_);
  std::vector<std::function<void()>> writable_callbacks_ GUARDED_BY(mutex_);
  bool lost_tombstones_ GUARDED_BY(mutex_) = false;
  bool held_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  bool cleaning_stops_ GUARDED_BY(mutex_) = false;
  bool cleaning_ GUARDED_BY(mutex_) = false;
  std::size_t segments_being_freed_ GUARDED_BY(mutex_) = 0;       // segments that are being freed
  std::deque<std::uint32_t> erased_segments_ GUARDED_BY(mutex_);  // those of them that are blanked on disk
  TimePoint pause_until_ GUARDED_BY(mutex_);                      // after a failed write
  // The thread's own:
  std::vector<std::uint64_t> unsynced_removals_;  // written since the last sync
  std::uint64_t headless_ = 0;  // the generation whose first page could not be written; 0: none
  std::thread thread_;
};

}  // namespace meridian::ssd
