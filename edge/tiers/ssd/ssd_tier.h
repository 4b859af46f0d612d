#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "edge/tiers/object.h"
#include "edge/tiers/ssd/health.h"
#include "edge/tiers/ssd/log.h"
#include "edge/tiers/ssd/read_queue.h"
#include "edge/tiers/ssd/segment_cleaner.h"
#include "edge/tiers/ssd/ssd_chunked_object.h"
#include "edge/tiers/tier.h"
#include "edge/tiers/write_admission.h"
#include "lib/base/clock.h"

namespace meridian {

class SsdFill;

enum class SsdIo : std::uint8_t { kAuto, kUring, kThreads };

// The progress of an open() on another thread.
struct SsdOpenProgress {
  std::atomic<bool> stop{false};           // if set, open() stops soon and fails
  std::atomic<bool> is_recovering{false};  // true once the file is open and index recovery has started
};

struct SsdOptions {
  std::string path;                 // directory of the cache file
  std::uint64_t size_bytes = 0;     // size of the cache file
  std::uint64_t segment_bytes = 0;  // size of one log segment; 0 derives it from `size_bytes`
  std::uint64_t chunk_bytes = 256 << 10;
  std::uint64_t buffer_bytes = 32 << 20;  // memory limit for data waiting to be written

  // Memory limit, across all workers, for buffers that were read from disk and are still being sent to
  // clients.
  std::uint64_t read_buffer_bytes = 256 << 20;
  // How long a stored object may wait to be written, and a removal to be made durable.
  std::int64_t write_after_ms = 1000;
  double max_object_share = 0.25;
  std::string key_file;  // key file for encryption at rest; see ssd/keyring.h
  SsdIo io = SsdIo::kAuto;
  unsigned read_threads = 4;  // number of disk read threads, used when io_uring is unavailable or disabled

  // Number of threads that recover the index; 0 derives it from the number of cores.
  unsigned recovery_threads = 0;
  // Maximum concurrent disk reads per worker; BusyReadPolicy applies to further reads.
  unsigned reads_per_worker = 128;
  unsigned waiting_reads = 4096;  // maximum queued reads per worker
  std::int64_t read_timeout_ms = 1000;
  std::int64_t stall_timeout_ms = 30'000;  // timeout of reads with BusyReadPolicy::kWait

  // The admission policy of each shard (an empty list admits everything) and the write budget in bytes per
  // day (0 means unlimited).
  std::vector<std::unique_ptr<AdmissionPolicy>> admission = {};
  std::uint64_t write_budget_bytes = 0;
  // Returns true if a stored object was purged and must not be used. Called from any thread.
  std::function<bool(std::string_view key, const ObjectMeta& meta, std::string_view head)> is_purged = {};
  std::unique_ptr<ssd::ReinsertionPolicy> reinsertion = {};  // nullptr selects ssd::HitCountReinsertion
  ssd::Disk* disk = nullptr;                                 // nullptr selects the real file system
  const Clock* clock = nullptr;                              // nullptr selects the system clock
  bool start_empty = false;                                  // discards the file's existing content

  // Set by the new process of a binary upgrade. The tier then writes nothing until begin_writing(), so the
  // old process can take the file back if the upgrade fails. open() cannot reformat the file either, so it
  // fails if the file's size, segment size or chunk size differs from these options.
  bool defer_writes = false;
  bool temporary = false;               // the file is deleted when the process exits
  SsdOpenProgress* progress = nullptr;  // optional progress and cancellation flags; used only during open()
};

// The SSD cache tier: a log of segments in one preallocated file, shared by all workers. Any thread may
// write, without waiting for the disk. Each worker reads through its own SsdReader. Writes and removals take
// effect in order, also after a crash. See docs/internals/ssd-format.md for the format and guarantees.
//
// Owns the file, the index, the log's writer thread, the cleaner thread, and the read threads used without
// io_uring. Must outlive its readers and fills.
class SsdTier {
 public:
  // Opens the file and recovers the index left by an earlier process. Fails if another process uses the file
  // (a retryable error), the disk is full, or the encryption keys cannot be read.
  [[nodiscard]] static Result<std::unique_ptr<SsdTier>> open(SsdOptions options);
  ~SsdTier();
  SsdTier(const SsdTier&) = delete;
  SsdTier& operator=(const SsdTier&) = delete;

  using StillValid = ssd::SegmentLog::StillValid;
  struct PutOptions {
    StillValid still_valid = {};  // optional; returns false if the object was invalidated meanwhile
    bool reused = false;          // true if the object was requested again while it was in RAM
  };
  // Stores an object and returns true on success. If the tier refuses the object, it also removes any older
  // object with the same key. If `still_valid` returns false, the object was invalidated meanwhile, and
  // lookups will not return it.
  bool put(const Ref<const Object>& object, const PutOptions& offer);
  bool put(const Ref<const Object>& object) { return put(object, PutOptions()); }
  // Replaces a stored object's head with that of `fresh`. A body of up to one chunk is rewritten with the
  // head; a larger body is not. The caller must know that the body is still stored. Returns false, and keeps
  // the old head, if the write budget or buffer space is exhausted.
  bool update_head(const Object& fresh, const StillValid& still_valid);
  bool update_head(const SsdChunkedObject& large, const ObjectMeta& meta, std::string_view head,
                   const StillValid& still_valid);
  void remove(std::string_view key) { remove(hash_cache_key(key)); }
  void remove(std::uint64_t hash) { log_->remove(hash); }
  // Flushes the tier to disk, then calls `done` on a background thread of the tier. The argument is true if
  // all earlier removals and writes are durable. That guarantee excludes objects that are no longer in the
  // index, and objects affected by a failed sync.
  void flush(std::function<void(bool)> done);
  // For writes that bypass the admission policy: used_budget_fraction() returns the used fraction of the
  // write budget, and charge_write_budget() deducts from the budget.
  double used_budget_fraction();
  void charge_write_budget(std::uint64_t bytes);
  // Sets the write budget; 0 means unlimited.
  void set_write_budget(std::uint64_t bytes_per_day);

  // Starts storing a streamed body, whose length may be unknown. Returns nullptr if the tier refuses it.
  std::unique_ptr<SsdFill> begin_fill(std::string_view key, const ObjectMeta& meta, std::string_view head,
                                      std::optional<std::uint64_t> length, bool reused = false);
  // Stores an object's head, which is visible before any of its body. Chunks may then be added in any order.
  // Returns nullptr if the tier refuses it.
  std::shared_ptr<const SsdChunkedObject> begin_chunked_object(std::string_view key, const ObjectMeta& meta,
                                                               std::string_view head, std::uint64_t length);
  bool put_chunk(const SsdChunkedObject& object, std::uint64_t chunk, std::span<const SharedBytes> bytes);
  // prepare_chunked_object() and publish_chunked_object() are the two steps of begin_chunked_object(), for a
  // caller that must register the object elsewhere in between. The second step writes the head and makes the
  // object visible. It returns false if the disk accepts no writes or `still_valid` returns false.
  std::shared_ptr<const SsdChunkedObject> prepare_chunked_object(std::string_view key, const ObjectMeta& meta,
                                                                 std::string_view head, std::uint64_t length);
  bool publish_chunked_object(const SsdChunkedObject& object, const StillValid& still_valid = {});
  // Returns true if an object of this size can be stored now.
  bool can_store(std::string_view key, std::string_view head, std::uint64_t length) const {
    return health_.state() == ssd::DiskHealth::State::kOk && is_within_size_limits(key, head, length);
  }
  // Stores `body` at byte offset `begin` of the object, if the admission policy accepts it. The range must
  // start on a chunk boundary, and end on one or at the object's end. `unit` is the key hash under which the
  // policy tracks this range. Returns true only if all chunks were stored.
  bool put_chunks_if_admitted(const SsdChunkedObject& object, std::uint64_t begin,
                              std::span<const SharedBytes> body, std::uint64_t unit, bool reused);
  // Like put_chunks_if_admitted(), but bypasses the admission policy.
  bool put_chunks(const SsdChunkedObject& object, std::uint64_t begin, std::span<const SharedBytes> body);
  // may_contain() and may_contain_chunk() check only the in-memory index. They return false if the object or
  // chunk is certainly not stored. `hash` is the hash of the cache key.
  bool may_contain(std::uint64_t hash) const;
  bool may_contain_chunk(const SsdChunkedObject& object, std::uint64_t chunk) const;

  // Flushes everything and stops writing, so that another process can take over the tier. Blocks on the disk.
  // Afterwards this process can still read, and incoming bodies go to a temporary file.
  //
  // Returns false, and continues as before, if the flush fails or if writes are still deferred
  // (SsdOptions::defer_writes). The handover functions may be called on any thread, one at a time.
  bool stop_writing_for_handover();
  // Releases the file lock for another process. Call after stop_writing_for_handover().
  void release_file_lock() { file_->unlock(); }
  // Reverses stop_writing_for_handover(). The other process must not have written anything. Returns false
  // while it still holds the file lock.
  bool reclaim_after_handover();
  // Enables writing on a tier opened with SsdOptions::defer_writes.
  void begin_writing();

  // The following state accessors are thread-safe.
  ssd::DiskHealth::State health_state() const { return health_.state(); }
  std::string failure_reason() const { return health_.failure_reason(); }
  bool are_writes_failing() const { return health_.are_writes_failing(); }
  TierStats stats() const;
  const ssd::SsdCounters& counters() const { return counters_; }
  WriteAdmission::Counts admission_counts() const;
  std::uint64_t index_memory_bytes() const { return index_->footprint_bytes(); }
  std::uint64_t chunk_count() const { return index_->chunk_count(); }
  std::uint64_t capacity_bytes() const { return options_.size_bytes; }
  // Returns the memory used by data waiting to be written.
  std::uint64_t pending_write_bytes() const { return log_->buffered_bytes(); }
  // Returns the memory used by reads, including data still being sent to clients.
  std::uint64_t used_read_buffer_bytes() const { return read_buffers_->used_bytes(); }
  // Frees unused read buffers. Call periodically.
  void free_idle_buffers() { read_buffers_->free_idle_slabs(); }
  std::uint64_t max_object_bytes() const { return max_object_bytes_; }
  std::uint64_t chunk_bytes() const { return geometry_.chunk_bytes; }
  // Returns a lower bound for the fill_seq of all stored objects, or 0 if unknown.
  std::uint64_t min_object_purge_seq() const { return segments_->min_object_purge_seq(); }
  // Returns true if the segment cleaner is idle.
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
  // Returns the tier that incoming bodies are written to. That is this tier, until a binary upgrade hands its
  // file to the new process. From then on it is a temporary tier, `overflow_`.
  SsdTier& active_write_tier() {
    SsdTier* const overflow = health_.is_handed_over() ? overflow_.load(std::memory_order_acquire) : nullptr;
    return overflow != nullptr ? *overflow : *this;
  }
  bool is_within_size_limits(std::string_view key, std::string_view head, std::uint64_t length) const;
  std::uint64_t allocate_fill_id() { return next_fill_id_.fetch_add(1, std::memory_order_relaxed); }
  ssd::RecordHeader make_record_header(ssd::RecordKind kind, std::uint64_t hash, std::uint64_t fill_id,
                                       const ObjectMeta& meta) const;
  ssd::SegmentLog::AppendResult put_small_object(std::string_view key, const ObjectMeta& meta,
                                                 std::string_view head, std::span<const SharedBytes> body,
                                                 std::uint64_t length, const StillValid& still_valid);
  ssd::SegmentLog::AppendResult put_head_record(const SsdChunkedObject& object,
                                                const StillValid& still_valid);
  ssd::SegmentLog::AppendResult put_chunk_record(const SsdChunkedObject& object, std::uint64_t chunk,
                                                 std::span<const SharedBytes> bytes, std::uint64_t size);
  bool admit_write(std::uint64_t hash, std::uint64_t bytes, bool reused);
  bool put_large_object(const Object& object, const StillValid& still_valid);
  // Returns true if the write budget allows rewriting objects that are already stored.
  bool has_budget_for_rewrite() { return used_budget_fraction() < kTooScarceToRewrite; }
  static constexpr double kTooScarceToRewrite = 0.9;
  void remove_outdated_copy(std::uint64_t hash);

  SsdOptions options_;
  const Clock& clock_;
  const std::unique_ptr<ssd::DiskFile> file_;
  const ssd::FileLayout geometry_;
  const ssd::Keyring keyring_;
  const std::uint64_t max_object_bytes_;
  const std::shared_ptr<ssd::BufferPool> read_buffers_;
  ssd::SsdCounters counters_;
  ssd::DiskHealth health_;
  std::unique_ptr<ssd::RecordIndex> index_;
  std::unique_ptr<ssd::SegmentTable> segments_;
  std::unique_ptr<ssd::SharedTierState> shared_;
  std::atomic<std::uint64_t> next_fill_id_{0};
  std::unique_ptr<ssd::SegmentLog> log_;
  std::unique_ptr<ssd::SegmentCleaner> cleaner_;
  std::atomic<bool> writes_deferred_;
  WriteAdmission admission_;
  std::unique_ptr<ssd::ReadThreadPool>
      read_pool_;  // fallback read threads; started with the tier, so that a reader never waits for them

  // An SsdTier in a temporary file. It stores the chunks that this process still receives after
  // stop_writing_for_handover() has stopped writes to the main file. Never closed, because responses in
  // progress may need the chunks.
  std::unique_ptr<SsdTier> owned_overflow_;
  std::atomic<SsdTier*> overflow_{nullptr};
};

}  // namespace meridian
