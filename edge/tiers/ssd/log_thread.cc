#include <algorithm>
#include <chrono>
#include <cstring>
#include <utility>

#include "edge/tiers/ssd/log.h"
#include "lib/base/check.h"

// The log's writer thread: writes batches in order, syncs, and handles I/O failures.
namespace meridian::ssd {
namespace {

constexpr int kPollIntervalMs = 20;
// Cleaning pauses for this long after erasing a segment has failed.
constexpr int kPauseMs = 1000;

}  // namespace

// Returns true if an append would not fail with kFull. Also returns true after a handover, so that waiters
// wake up and find that the log is closed.
bool SegmentLog::can_append() const {
  if (shared_.health.is_handed_over()) return true;
  return has_writable_segment(AppendPriority::kAnyone) &&
         (batch_ || pool_->used_bytes() + limits_.batch_bytes <= limits_.buffer_bytes);
}

void SegmentLog::run_writer_thread() {
  while (Job* job = next_job()) {
    run_job(*job);
    finish_job();
  }
}

// Returns the next job. It stays in the queue while it runs, so that readers still find its buffered bytes.
SegmentLog::Job* SegmentLog::next_job() {
  std::vector<std::function<void()>> calls;
  for (;;) {
    {
      MutexLock lock(mutex_);
      check_flush_deadlines();
      if (!jobs_.empty() && !writes_deferred_) return &jobs_.front();
      if (stopping_) {
        if (head_.generation == 0) return nullptr;
        // A segment is open again although the log is stopping: a batch write failed, and the tombstones for
        // its records opened a new segment. Seal that segment too.
        close_segment();
        continue;
      }
      if (!writable_callbacks_.empty() && can_append()) {
        calls.swap(writable_callbacks_);
      } else {
        wait_for_work();
      }
    }
    for (const auto& call : calls) call();
    calls.clear();
  }
}

void SegmentLog::wait_for_work() {
  TimePoint until = TimePoint::max();
  if (batch_) until = std::min(until, batch_due_);
  if (removals_due_) until = std::min(until, *removals_due_);
  // Poll while callers wait for buffer space. Readers may still reference a written batch's memory, and they
  // do not notify this thread when they release it.
  if (!writable_callbacks_.empty()) {
    until = std::min(until, std::chrono::steady_clock::now() + std::chrono::milliseconds(kPollIntervalMs));
  }
  if (until == TimePoint::max()) {
    work_.wait(mutex_);
  } else {
    work_.wait_until(mutex_, until);
  }
}

void SegmentLog::check_flush_deadlines() {
  if (!batch_ && !removals_due_) return;
  const TimePoint now = std::chrono::steady_clock::now();
  if (removals_due_ && now >= *removals_due_) {
    removals_due_.reset();
    enqueue_sync({});
    if (!tombstones_.empty()) removals_due_ = now + std::chrono::milliseconds(limits_.write_after_ms);
  } else if (batch_ && now >= batch_due_) {
    close_batch();
  }
}

void SegmentLog::run_job(Job& job) {
  switch (job.kind) {
    case Job::Kind::kBatch:
      return write_batch(job);
    case Job::Kind::kEnd:
      return write_segment_trailer(job);
    case Job::Kind::kEraseForCleaner:
      return erase_segment(job);
    case Job::Kind::kBlank:
      erase_segment_on_disk({job.head.generation, job.head.segment, true});
      return;
    case Job::Kind::kSync:
      return run_sync_job(job);
  }
}

int SegmentLog::write_to_disk(std::uint64_t offset, const char* from, std::uint64_t bytes) {
  shared_.health.on_write_started();
  const int error = shared_.file.write(offset, from, bytes);
  shared_.health.on_write_finished();
  shared_.health.record_write_result(error);
  if (error != 0) {
    increment_counter(shared_.counters.write_errors);
  } else {
    increment_counter(shared_.counters.written_bytes, bytes);
  }
  return error;
}

bool SegmentLog::sync() {
  shared_.health.on_write_started();
  const int error = shared_.file.sync();
  shared_.health.on_write_finished();
  if (error == 0) {
    unsynced_removals_.clear();
    return true;
  }
  // After a failed sync, it is unknown which writes reached the disk. Write the tombstones again; lost
  // records are detected when they are read.
  increment_counter(shared_.counters.sync_errors);
  shared_.health.record_write_result(error);
  queue_tombstones(std::exchange(unsynced_removals_, {}));
  fail_pending_flushes();
  return false;
}

// Makes all waiting flushes report false. Call queue_tombstones() first. Otherwise a flush that starts
// between the two calls could report success before those tombstones are durable.
void SegmentLog::fail_pending_flushes() {
  MutexLock lock(mutex_);
  for (Job& job : jobs_) job.is_sound = false;
}

// Retries writing a segment's header page, without which recovery cannot find the segment's records.
bool SegmentLog::rewrite_segment_header(const SegmentHeader& head) {
  const FileLayout& geometry = shared_.geometry;
  const Ref<AlignedBuffer> page = AlignedBuffer::allocate(kPageBytes);
  write_segment_header(head, geometry.identity, page->data());
  if (write_to_disk(geometry.segment_offset(head.segment), page->data(), kPageBytes) != 0) return false;
  headerless_generation_ = 0;
  return true;
}

void SegmentLog::write_batch(const Job& job) {
  wait_for_copies();
  const bool has_head = job.head.generation != headerless_generation_ || rewrite_segment_header(job.head);
  if (!has_head || write_to_disk(job.offset, job.memory->data(), job.bytes) != 0) {
    if (job.offset == shared_.geometry.segment_offset(job.head.segment))
      headerless_generation_ = job.head.generation;
    discard_failed_batch(job);
  } else {
    for (const TocEntry& entry : job.entries) {
      if (entry.kind() == RecordKind::kTombstone) unsynced_removals_.push_back(entry.index_hash);
    }
  }
  segments_.set_written_bytes(job.head.segment,
                              job.offset + job.bytes - shared_.geometry.segment_offset(job.head.segment));
}

void SegmentLog::write_segment_trailer(const Job& job) {
  const FileLayout& geometry = shared_.geometry;
  const std::string end = make_segment_trailer(job.head, job.entries, geometry.identity, shared_.keyring,
                                               shared_.keyring.current_key_id());
  // Encryption failed. Without a table of contents, recovery scans the segment instead.
  if (end.empty()) return;
  const Ref<AlignedBuffer> memory = AlignedBuffer::allocate(end.size());
  std::memcpy(memory->data(), end.data(), end.size());
  const std::uint64_t offset =
      geometry.segment_offset(job.head.segment) + geometry.segment_bytes - end.size();
  const bool written = write_to_disk(offset, memory->data(), end.size()) == 0;
  if (sync() && written) persist_sealed_generation(job.head.generation);
}

// Writes the generation (sequence number) of the newest completed segment to disk, so that recovery can
// detect its loss. The next sync makes it durable.
void SegmentLog::persist_sealed_generation(std::uint64_t generation) {
  const Ref<AlignedBuffer> page = AlignedBuffer::allocate(kPageBytes);
  write_last_sealed_generation(generation, shared_.geometry.identity, page->data());
  shared_.health.on_write_started();
  const int error = shared_.file.write(sealed_generation_page_offset(generation), page->data(), kPageBytes);
  shared_.health.on_write_finished();
  if (error != 0) increment_counter(shared_.counters.write_errors);
}

bool SegmentLog::erase_segment_on_disk(const ErasedSegmentMarker& given_up) {
  const FileLayout& geometry = shared_.geometry;
  const std::uint64_t begin = geometry.segment_offset(given_up.segment);
  const Ref<AlignedBuffer> page = AlignedBuffer::allocate(kPageBytes);
  write_erased_marker(given_up, geometry.identity, page->data());
  if (write_to_disk(begin, page->data(), kPageBytes) != 0) return false;
  std::memset(page->data(), 0, kPageBytes);
  return write_to_disk(begin + geometry.segment_bytes - kPageBytes, page->data(), kPageBytes) == 0;
}

void SegmentLog::erase_segment(const Job& job) {
  const bool is_erased =
      (!job.after_sync || sync()) && erase_segment_on_disk({job.head.generation, job.head.segment});
  MutexLock lock(mutex_);
  if (is_erased) {
    erased_segments_.push_back(job.head.segment);
  } else {
    // The erase failed, so the segment's records stay indexed. Retry after a pause.
    --segments_being_freed_;
    segments_.requeue_sealed(job.head.segment);
    pause_until_ = std::chrono::steady_clock::now() + std::chrono::milliseconds(kPauseMs);
  }
  cleaner_wakeup_.notify_one();
}

void SegmentLog::run_sync_job(Job& job) {
  if (!job.has_all_removals && requeue_sync_after_tombstones(job)) return;
  // A sync without a callback is only there to make tombstones durable. Skip it if none were written since
  // the last sync.
  if (!job.durable && unsynced_removals_.empty()) return;
  const bool is_synced = sync();
  bool lost = false;
  {
    MutexLock lock(mutex_);
    lost = lost_tombstones_;
  }
  if (job.durable) job.durable(is_synced && job.is_sound && job.has_all_removals && !lost);
}

// Postpones a sync job because some tombstones could not be appended yet, for lack of space. Appends as many
// as now fit and requeues the job. Returns false, without requeuing, if none fit and no pending write will
// free space.
bool SegmentLog::requeue_sync_after_tombstones(Job& job) {
  MutexLock lock(mutex_);
  append_tombstones();
  const bool moves =
      tombstones_.size() < job.removals_left ||
      std::any_of(jobs_.begin(), jobs_.end(), [](const Job& each) { return bool(each.memory); });
  if (!moves) return false;
  close_batch();
  Job again;
  again.durable = std::move(job.durable);
  again.is_sound = job.is_sound;
  again.has_all_removals = tombstones_.empty();
  again.removals_left = tombstones_.size();
  enqueue_job(std::move(again));
  return true;
}

// Drops the records of a batch that could not be written. Queues tombstones, so that the records they
// replaced or removed do not reappear after a restart.
void SegmentLog::discard_failed_batch(const Job& job) {
  const std::uint64_t begin = shared_.geometry.segment_offset(job.head.segment);
  std::vector<std::uint64_t> gone;
  for (const TocEntry& entry : job.entries) {
    const bool is_tombstone = entry.kind() == RecordKind::kTombstone;
    const bool was_found =
        !is_tombstone && shared_.index.erase_if_at_offset(entry.index_hash, begin + entry.offset());
    if (is_tombstone || (was_found && entry.kind() != RecordKind::kChunk)) gone.push_back(entry.index_hash);
  }
  queue_tombstones(gone);
  fail_pending_flushes();
}

void SegmentLog::queue_tombstones(const std::vector<std::uint64_t>& hashes) {
  for (std::size_t at = 0; at < hashes.size();) {
    MutexLock lock(mutex_);
    for (std::size_t i = 0; i < kTombstonesAtOnce && at < hashes.size(); ++i) queue_tombstone(hashes[at++]);
  }
}

bool SegmentLog::wait_for_batch_write() {
  MutexLock lock(mutex_);
  if (!has_writable_segment(AppendPriority::kReserved)) return false;
  if (!batch_ && pool_->used_bytes() + limits_.batch_bytes > limits_.buffer_bytes)
    written_.wait_for(mutex_, std::chrono::milliseconds(kPollIntervalMs));
  return true;
}

void SegmentLog::finish_job() {
  std::vector<std::function<void()>> calls;
  Job done;
  {
    MutexLock lock(mutex_);
    done = std::move(jobs_.front());
    jobs_.pop_front();
    done.memory.reset();
    append_tombstones();
    if (can_append()) calls.swap(writable_callbacks_);
    written_.notify_all();
  }
  for (const auto& call : calls) call();
}

}  // namespace meridian::ssd
