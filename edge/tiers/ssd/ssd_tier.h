#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "edge/tiers/admission.h"
#include "edge/tiers/object.h"
#include "edge/tiers/ssd/cleaner.h"
#include "edge/tiers/ssd/health.h"
#include "edge/tiers/ssd/log.h"
#include "edge/tiers/ssd/read_queue.h"
#include "edge/tiers/ssd/ssd_large.h"
#include "edge/tiers/tier.h"
#include "lib/base/clock.h"

namespace meridian {

class SsdFill;

enum class SsdIo : std::uint8_t { kAuto, kUring, kThreads };

// The progress of an open() on another thread.
struct SsdOpenProgress {
  std::atomic<bool> stop{false};           // if set, open() stops soon and fails
  std::atomic<bool> is_recovering{false};  // the file is open, and its content is being read
};

struct SsdOptions {
  std::string path;                 // a folder; the tier keeps its file there
  std::uint64_t size_bytes = 0;     // of the file
  std::uint64_t segment_bytes = 0;  // 0: by size
  std::uint64_t chunk_bytes = 256 << 10;
  std::uint64_t buffer_bytes = 32 << 20;        // for data that waits to be written
  std::uint64_t read_buffer_bytes = 256 << 20;  // for data that was read and is being sent, of all workers
  // How long a stored object may wait to be written, and a removal to be made durable.
  std::int64_t write_after_ms = 1000;
  double max_object_share = 0.25;
  std::string key_file;  // encryption at rest; see ssd/keyring.h
  SsdIo io = SsdIo::kAuto;
  unsigned read_threads = 4;        // where io_uring is not used
  unsigned recovery_threads = 0;    // 0: by cores
  unsigned reads_per_worker = 128;  // running; further ones are misses or wait: see WhenBusy
  unsigned waiting_reads = 4096;    // in one worker
  std::int64_t read_timeout_ms = 1000;
  std::int64_t stall_timeout_ms = 30'000;  // of reads that wait
  // The policy for objects that are worth writing (none: all), and the write budget in bytes per day (0:
  // none).
  std::unique_ptr<AdmissionPolicy> admission = {};
  std::uint64_t write_budget_bytes = 0;
  // Whether an object that was found must not be used, because it was purged; called on any thread.
  std::function<bool(std::string_view key, const ObjectMeta& meta, std::string_view head)> is_dead = {};
  std::unique_ptr<ssd::ReinsertionPolicy> reinsertion = {};  // none: ssd::KeepWhatIsUsed
  ssd::Disk* disk = nullptr;                                 // none: the machine's
  const Clock* clock = nullptr;                              // none: the machine's
  bool start_empty = false;                                  // drops the file's content
  // The content is used as it is, and nothing is written before begin_writing(): until then another process
  // may take the file back. open() fails if the file has another shape than wanted.
  bool held = false;
  bool temporary = false;               // the file ends with the process
  SsdOpenProgress* progress = nullptr;  // used by open() only
};

// The cold tier: a log of segments in one preallocated file, shared by all workers. Any thread may write, and
// never waits for the disk. Each worker reads through its own SsdReader. Writes and removals take effect in
// order, also after a crash. docs/concepts/tiers.md describes the format on disk and the guarantees.
//
// Owns the file, the index and three kinds of thread: that of the log, that of the cleaner, and those that
// read if io_uring cannot be used. Outlives its readers and fills.
class SsdTier {
 public:
  // Opens the file and reads the index of an earlier process. Fails if another process uses the file (the
  // error is then retryable), the disk is full, or the encryption keys cannot be read.
  [[nodiscard]] static Result<std::unique_ptr<SsdTier>> open(SsdOptions options);
  ~SsdTier();
  SsdTier(const SsdTier&) = delete;
  SsdTier& operator=(const SsdTier&) = delete;

  using StillValid = ssd::SegmentLog::StillValid;
  struct PutOptions {
    StillValid still_valid = {};  // called as in RamTier::put_if()
    bool reused = false;          // the object was requested again while it was in RAM
  };
  // Stores an object; returns whether it was stored. When an object is refused, an older one of the same key
  // is removed. If `still_valid` returns false, the new object cannot be found.
  bool put(const Ref<const Object>& object, const PutOptions& offer);
  bool put(const Ref<const Object>& object) { return put(object, PutOptions()); }
  // Replaces the head of a stored object by that of `fresh`; the body remains. A body of up to one chunk is
  // written again with the head, a larger one is not. The caller must know that the body is still stored.
  // Returns false, and keeps the older head, if there was no budget or room.
  bool update_head(const Object& fresh, const StillValid& still_valid);
  bool update_head(const SsdChunkedObject& large, const ObjectMeta& meta, std::string_view head,
                   const StillValid& still_valid);
  void remove(std::string_view key) { remove(hash_of_key(key)); }
  void remove(std::uint64_t hash) { log_->remove(hash); }
  // Calls `done` on a thread of the tier. True: all earlier removals survive a crash, and so do all earlier
  // objects, except for those that can no longer be found, and those that a failed sync has left in doubt.
  void flush(std::function<void(bool)> done);
  // For writes that no policy admits: the share of the write budget that is used up, from 0 to 1, and the
  // charge for such a write.
  double budget_pressure() EXCLUDES(admission_mutex_);
  void charge_write_budget(std::uint64_t bytes) EXCLUDES(admission_mutex_);
  // Changes the write budget; 0: none.
  void set_write_budget(std::uint64_t bytes_per_day) EXCLUDES(admission_mutex_);

  // Begins to store a body that arrives in pieces; the length may be unknown. Returns an empty pointer if the
  // tier refuses.
  std::unique_ptr<SsdFill> begin_fill(std::string_view key, const ObjectMeta& meta, std::string_view head,
                                      std::optional<std::uint64_t> length, bool reused = false);
  // Begins to store an object that can be found before any of its body is stored. Chunks may be added in any
  // order. Returns an empty pointer if refused.
  std::shared_ptr<const SsdChunkedObject> begin_chunked_object(std::string_view key, const ObjectMeta& meta,
                                                               std::string_view head, std::uint64_t length);
  bool put_chunk(const SsdChunkedObject& object, std::uint64_t chunk, std::span<const SharedBytes> bytes);
  // begin_chunks() in two steps, for a caller that must register the object elsewhere before the head is
  // written. The object cannot be found before the second step, which returns false if the disk accepts no
  // data at the moment, or `still_valid` returned false.
  std::shared_ptr<const SsdChunkedObject> prepare_chunked_object(std::string_view key, const ObjectMeta& meta,
                                                                 std::string_view head, std::uint64_t length);
  bool publish_chunked_object(const SsdChunkedObject& object, const StillValid& still_valid = {});
  // Whether an object of that size can be stored at the moment.
  bool can_store(std::string_view key, std::string_view head, std::uint64_t length) const {
    return health_.state() == ssd::DiskHealth::State::kOk && is_within_size_limits(key, head, length);
  }
  // Stores whole chunks, beginning at byte `begin`, if they are worth writing. `unit` is a hash by which the
  // admission policy recognises the same bytes. Returns false unless all of them are stored.
  bool offer_chunks(const SsdChunkedObject& object, std::uint64_t begin, std::span<const SharedBytes> body,
                    std::uint64_t unit, bool reused);
  // The same without asking whether they are worth it.
  bool put_chunks(const SsdChunkedObject& object, std::uint64_t begin, std::span<const SharedBytes> body);
  // Return false if the object is certainly not stored. They read only the index. `hash` is hash_of_key() of
  // the key.
  bool may_have(std::uint64_t hash) const;
  bool may_have_chunk(const SsdChunkedObject& object, std::uint64_t chunk) const;

  // --- when another process takes the tier over; one call at a time, on any thread ---
  // Writes out everything, and nothing more from then on. This process can still read, and bodies that are
  // arriving go to a temporary file. Blocks on the disk. Returns false if the disk did not take everything,
  // or the tier is still held; then the tier goes on as before.
  bool stop_writing();
  // Lets another process have the file; after stop_writing().
  void release_file() { file_->unlock(); }
  // Continues as before stop_writing(). The other process must not have written anything. Returns false while
  // it still has the file.
  bool reclaim_after_handover();
  // Ends SsdOptions::held.
  void begin_writing();

  // --- state, any thread ---
  ssd::DiskHealth::State state() const { return health_.state(); }
  std::string reason() const { return health_.reason(); }
  bool are_writes_failing() const { return health_.are_writes_failing(); }
  TierStats stats() const;
  const ssd::Counters& counters() const { return counters_; }
  WriteAdmission::Counts admission_counts() const EXCLUDES(admission_mutex_);
  std::uint64_t index_bytes() const { return index_->footprint_bytes(); }
  std::uint64_t chunk_count() const { return index_->chunks(); }
  std::uint64_t capacity_bytes() const { return options_.size_bytes; }
  // The memory of everything that waits to be written.
  std::uint64_t pending_write_bytes() const { return log_->buffered_bytes(); }
  // The memory in use by reads, including data that is being sent.
  std::uint64_t used_read_buffer_bytes() const { return read_buffers_->used_bytes(); }
  // To be called now and then: frees memory that reads do not need any more.
  void free_idle_buffers() { read_buffers_->free_idle_slabs(); }
  std::uint64_t max_object_bytes() const { return max_object_bytes_; }
  std::uint64_t chunk_bytes() const { return geometry_.chunk_bytes; }
  // A lower bound for the fill_seq of all stored objects; 0: unknown.
  std::uint64_t min_fill_seq() const { return segments_->min_fill_seq(); }
  // Whether the cleaner has nothing to do.
  bool is_cleaner_idle() const { return !log_->needs_cleaning(); }

 private:
  friend class SsdReader;
  friend class SsdFill;
  SsdTier(SsdOptions options, std::unique_ptr<ssd::DiskFile> file, const ssd::FileLayout& geometry,
          ssd::Keyring keyring, std::unique_ptr<ssd::RecordIndex> index, ssd::RecoveryResult recovered);
  // The largest size of a head record, including key and metadata.
  static constexpr std::uint64_t kMaxHeadRecord = 96 * 1024;
  void start_cleaner();
  void open_overflow_tier();
  // Where bodies that are arriving are written now.
  SsdTier& tier_for_fills() {
    SsdTier* const overflow = health_.is_handed_over() ? overflow_.load(std::memory_order_acquire) : nullptr;
    return overflow != nullptr ? *overflow : *this;
  }
  bool is_within_size_limits(std::string_view key, std::string_view head, std::uint64_t length) const;
  std::uint64_t next_fill_id() { return next_fill_id_.fetch_add(1, std::memory_order_relaxed); }
  ssd::RecordHeader header_for(ssd::RecordKind kind, std::uint64_t hash, std::uint64_t fill_id,
                               const ObjectMeta& meta) const;
  ssd::SegmentLog::AppendResult put_small(std::string_view key, const ObjectMeta& meta, std::string_view head,
                                          std::span<const SharedBytes> body, std::uint64_t length,
                                          const StillValid& still_valid);
  ssd::SegmentLog::AppendResult put_head(const SsdChunkedObject& object, const StillValid& still_valid);
  ssd::SegmentLog::AppendResult put_chunk_record(const SsdChunkedObject& object, std::uint64_t chunk,
                                                 std::span<const SharedBytes> bytes, std::uint64_t size);
  bool admit(std::uint64_t hash, std::uint64_t bytes, bool reused) EXCLUDES(admission_mutex_);
  bool put_large(const Object& object, const StillValid& still_valid);
  // Whether the budget allows objects to be written again that are stored anyway.
  bool may_rewrite() EXCLUDES(admission_mutex_) { return budget_pressure() < kTooScarceToRewrite; }
  static constexpr double kTooScarceToRewrite = 0.9;
  void remove_outdated_copy(std::uint64_t hash);

  SsdOptions options_;
  const Clock& clock_;
  const std::unique_ptr<ssd::DiskFile> file_;
  const ssd::FileLayout geometry_;
  const ssd::Keyring keyring_;
  const std::uint64_t max_object_bytes_;
  const std::shared_ptr<ssd::BufferPool> read_buffers_;
  ssd::Counters counters_;
  ssd::DiskHealth health_;
  std::unique_ptr<ssd::RecordIndex> index_;
  std::unique_ptr<ssd::SegmentTable> segments_;
  std::unique_ptr<ssd::TierContext> shared_;
  std::atomic<std::uint64_t> next_fill_id_{0};
  std::unique_ptr<ssd::SegmentLog> log_;
  std::unique_ptr<ssd::SegmentCleaner> cleaner_;
  std::atomic<bool> is_held_;
  // Guards the admission policy and its budget. Held for one decision.
  mutable Mutex admission_mutex_;
  WriteAdmission admission_ GUARDED_BY(admission_mutex_);
  std::unique_ptr<ssd::ReadThreadPool>
      read_pool_;  // created with the tier, so that a reader never waits for it
  // Has the chunks that arrived after stop_writing(). Remains, as running responses may need them.
  std::unique_ptr<SsdTier> owned_overflow_;
  std::atomic<SsdTier*> overflow_{nullptr};
};

}  // namespace meridian
