#include "edge/tiers/ssd/ssd_reader.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "edge/tiers/ssd/record.h"
#include "lib/base/check.h"

namespace meridian {
namespace {

using ssd::increment_counter;
using ssd::kPageBytes;

// A body up to this size is copied out of the read buffer, so that a tiny object does not pin a whole buffer.
// Larger bodies reference the buffer without a copy.
constexpr std::uint64_t kMaxCopiedBodyBytes = 2048;
// Maximum lookup attempts for a record that the cleaner keeps moving.
constexpr unsigned kMaxMoves = 4;

Ref<const Object> object_of(const ssd::RecordView& view, const Ref<const RefCounted>& memory) {
  const SharedBytes body{memory, view.body.data(), view.body.size()};
  const Ref<Object> object = view.body.size() <= kMaxCopiedBodyBytes
                                 ? Object::make(view.key, view.meta, view.head, {&body, 1})
                                 : Object::make_large(view.key, view.meta, view.head, {&body, 1});
  if (object) object->mark_stored_in_cold_tier();
  return object;
}

}  // namespace

SsdReadHandle& SsdReadHandle::operator=(SsdReadHandle&& other) noexcept {
  cancel();
  reader_ = std::exchange(other.reader_, nullptr);
  slot_ = other.slot_;
  serial_ = other.serial_;
  return *this;
}

void SsdReadHandle::cancel() {
  if (SsdReader* reader = std::exchange(reader_, nullptr)) reader->cancel(slot_, serial_);
}

SsdReader::SsdReader(SsdTier& tier, EventLoop& loop)
    : tier_(tier),
      loop_(loop),
      start_queued_soon_(loop, [this] { start_queued_reads(); }),
      timeout_timer_(loop, [this] { check_read_timeouts(); }) {
  if (tier.options_.io != SsdIo::kThreads) {
    auto ring = ssd::make_io_uring_queue(loop, *tier.file_, *this, tier.options_.reads_per_worker);
    uses_uring_ = ring.has_value();
    if (ring) queue_ = std::move(*ring);
  }
  if (!queue_) queue_ = tier.read_pool_->make_queue(loop, *this);
}

SsdReader::~SsdReader() {
  tier_.read_buffers_->cancel_waiter(this);
  queue_.reset();
}

SsdReadHandle SsdReader::find(std::uint64_t hash, std::string_view key, OnFound done) {
  ReadState wanted;
  wanted.on_found = std::move(done);
  return start_read(hash, key, std::move(wanted));
}

// Returns a reader for the overflow tier if it has the chunk, else nullptr. The overflow tier is a temporary
// file that takes this process's writes once a binary upgrade has handed the main file to the new process.
SsdReader* SsdReader::overflow_reader_for(const SsdChunkedObject& object, std::uint64_t chunk) {
  SsdTier* const overflow = tier_.overflow_.load(std::memory_order_acquire);
  if (overflow == nullptr || !overflow->may_contain_chunk(object, chunk)) return nullptr;
  if (!overflow_) overflow_ = std::make_unique<SsdReader>(*overflow, loop_);
  return overflow_.get();
}

SsdReadHandle SsdReader::read_chunk(const SsdChunkedObject& object, std::uint64_t chunk, OnChunk done,
                                    BusyReadPolicy when_busy) {
  if (SsdReader* const overflow = overflow_reader_for(object, chunk))
    return overflow->read_chunk(object, chunk, std::move(done), when_busy);
  ReadState wanted;
  wanted.on_chunk = std::move(done);
  wanted.fill_id = object.fill_id;
  wanted.size =
      object.length == SsdChunkedObject::kUnknownLength ? object.length : object.chunk_size_at(chunk);
  wanted.when_busy = when_busy;
  return start_read(object.index_hash_for_chunk(chunk), object.key, std::move(wanted));
}

std::uint32_t SsdReader::allocate_slot() {
  if (free_.empty()) {
    reads_.push_back(std::make_unique<ReadState>());
    return static_cast<std::uint32_t>(reads_.size() - 1);
  }
  const std::uint32_t slot = free_.back();
  free_.pop_back();
  return slot;
}

SsdReadHandle SsdReader::start_read(std::uint64_t index_hash, std::string_view key, ReadState&& wanted) {
  const std::uint32_t slot = allocate_slot();
  const std::uint64_t serial = next_serial_++;
  ReadState& read = *reads_[slot];
  read.serial = serial;
  read.key.assign(key);
  read.index_hash = index_hash;
  read.fill_id = wanted.fill_id;
  read.size = wanted.size;
  read.when_busy = wanted.when_busy;
  read.moves = 0;
  read.began_ms = loop_.now_ms();
  read.on_found = std::move(wanted.on_found);
  read.on_chunk = std::move(wanted.on_chunk);
  return start_or_queue_read(slot) ? SsdReadHandle(*this, slot, serial) : SsdReadHandle();
}

bool SsdReader::start_or_queue_read(std::uint32_t slot) {
  const bool waits_behind_others = reads_[slot]->when_busy == BusyReadPolicy::kWait && !queued_reads_.empty();
  const ReadStatus asked = waits_behind_others ? ReadStatus::kBusy : try_read(slot);
  if (asked != ReadStatus::kBusy) return asked == ReadStatus::kInFlight;
  if (reads_[slot]->when_busy == BusyReadPolicy::kMiss ||
      queued_reads_.size() >= tier_.options_.waiting_reads) {
    increment_counter(tier_.counters_.shed_reads);
    finish_as_miss(slot);
    return false;
  }
  increment_counter(tier_.counters_.queued_reads);
  enqueue_read(slot);
  return true;
}

SsdReader::ReadStatus SsdReader::try_read(std::uint32_t slot) {
  ReadState& read = *reads_[slot];
  if (!locate_record(read)) {
    finish_as_miss(slot);
    return ReadStatus::kCompleted;
  }
  const std::uint32_t segment = tier_.geometry_.segment_at_offset(read.place.offset());
  if (!tier_.segments_->is_written_to_disk(segment,
                                           read.place.offset() - tier_.geometry_.segment_offset(segment))) {
    if (const auto waiting = tier_.log_->find_buffered_bytes(read.place.offset())) {
      return serve_from_write_buffer(slot, *waiting);
    }
  }
  return submit_disk_read(slot);
}

bool SsdReader::locate_record(ReadState& read) {
  for (unsigned i = 0; i < kMaxMoves; ++i) {
    const bool is_first = i == 0 && read.moves == 0;
    const auto place =
        is_first ? tier_.index_->find_and_count_hit(read.index_hash) : tier_.index_->find(read.index_hash);
    if (!place || (place->kind() == ssd::RecordLocation::Kind::kChunk) != static_cast<bool>(read.on_chunk)) {
      return false;
    }
    read.place = *place;
    read.spot = tier_.shared_->record_address(place->offset());
    // Generation 0 marks a free segment: the cleaner freed it just after the index lookup. Look up again,
    // because the record has been moved or evicted.
    if (read.spot.generation != 0) return true;
  }
  return false;
}

// Serves data that is not on disk yet. The data is copied, because a slow client must not hold the memory
// that the log writes from, and because decryption works in place.
SsdReader::ReadStatus SsdReader::serve_from_write_buffer(std::uint32_t slot,
                                                         const ssd::SegmentLog::BufferedBytes& waiting) {
  const std::uint64_t bytes = std::min(waiting.available, reads_[slot]->place.read_size_bytes());
  const Ref<ssd::AlignedBuffer> copy = tier_.read_buffers_->acquire(bytes);
  if (!copy) return ReadStatus::kBusy;
  std::memcpy(copy->data(), waiting.bytes, bytes);
  const std::uint64_t serial = reads_[slot]->serial;
  verify_and_deliver_record(slot, copy->data(), bytes, copy);
  // Check whether the read is still pending. It may be if its segment was freed after the lookup:
  // verification then failed, and handle_bad_record() restarted the read.
  const ReadState& read = *reads_[slot];
  return read.serial == serial && read.has_callback() ? ReadStatus::kInFlight : ReadStatus::kCompleted;
}

SsdReader::ReadStatus SsdReader::submit_disk_read(std::uint32_t slot) {
  ReadState& read = *reads_[slot];
  if (reads_in_flight_ >= tier_.options_.reads_per_worker) return ReadStatus::kBusy;
  if (!tier_.health_.may_read()) {
    increment_counter(tier_.counters_.shed_reads);
    finish_as_miss(slot);
    return ReadStatus::kCompleted;
  }
  const std::uint64_t page = read.place.offset() / kPageBytes * kPageBytes;
  const std::uint32_t segment = tier_.geometry_.segment_at_offset(page);
  const std::uint64_t segment_end = tier_.geometry_.segment_offset(segment) + tier_.geometry_.segment_bytes;
  const std::uint64_t bytes = std::min(read.place.read_size_bytes(), segment_end - page);
  read.buffer = tier_.read_buffers_->acquire(bytes);
  if (!read.buffer) return ReadStatus::kBusy;
  read.busy = true;
  read.submitted_ms = loop_.now_ms();
  ++reads_in_flight_;
  if (!timeout_timer_.is_armed()) timeout_timer_.arm(tier_.options_.read_timeout_ms);
  queue_->read(slot, page, read.buffer, static_cast<std::uint32_t>(bytes));
  return ReadStatus::kInFlight;
}

void SsdReader::enqueue_read(std::uint32_t slot) {
  ReadState& read = *reads_[slot];
  read.is_queued = true;
  queued_reads_.push_back(slot);
  if (!timeout_timer_.is_armed()) timeout_timer_.arm(tier_.options_.read_timeout_ms);
  if (queued_reads_.size() == 1) wait_for_read_capacity(read);
}

void SsdReader::dequeue_read(std::uint32_t slot) {
  reads_[slot]->is_queued = false;
  std::erase(queued_reads_, slot);
}

// Arranges for queued reads to resume when a read completes or any thread releases a buffer.
void SsdReader::wait_for_read_capacity(const ReadState& read) {
  if (reads_in_flight_ >= tier_.options_.reads_per_worker) return;
  const bool waits = tier_.read_buffers_->notify_when_available(
      read.place.read_size_bytes(), this, [this, &loop = loop_, token = cancellation_.token()] {
        loop.post([this, token] {
          if (!token.is_cancelled()) start_queued_reads();
        });
      });
  if (!waits) start_queued_soon_.schedule();
}

// Starts the queued reads in FIFO order while I/O slots and buffers are available.
void SsdReader::start_queued_reads() {
  while (!queued_reads_.empty()) {
    const std::uint32_t slot = queued_reads_.front();
    queued_reads_.pop_front();
    ReadState& read = *reads_[slot];
    read.is_queued = false;
    if (try_read(slot) != ReadStatus::kBusy) continue;
    read.is_queued = true;
    queued_reads_.push_front(slot);
    return wait_for_read_capacity(read);
  }
}

void SsdReader::on_read_complete(std::uint32_t slot, std::int64_t result) {
  ReadState& read = *reads_[slot];
  const Ref<ssd::AlignedBuffer> buffer = std::move(read.buffer);
  read.busy = false;
  --reads_in_flight_;
  if (!queued_reads_.empty()) start_queued_reads();
  if (result > 0) increment_counter(tier_.counters_.read_bytes, static_cast<std::uint64_t>(result));
  tier_.health_.record_read_result(result < 0 ? static_cast<int>(-result) : 0);
  if (result < 0) increment_counter(tier_.counters_.read_errors);
  if (!read.has_callback()) {
    free_slot(slot);
    return;
  }
  const std::uint64_t skip = read.place.offset() % kPageBytes;
  if (result < 0) {
    // Drop an unreadable chunk from the index. Otherwise later responses would start to send this body and be
    // truncated at the same chunk. A failed object lookup is only a miss, served from another source, so its
    // entry stays.
    if (read.on_chunk) discard_record(read);
    finish_as_miss(slot);
  } else {
    const auto bytes = static_cast<std::uint64_t>(result);
    verify_and_deliver_record(slot, buffer->data() + skip, bytes > skip ? bytes - skip : 0, buffer);
  }
}

// Verifies the record that was read and passes it to the callback.
void SsdReader::verify_and_deliver_record(std::uint32_t slot, char* bytes, std::uint64_t available,
                                          const Ref<const RefCounted>& memory) {
  ReadState& read = *reads_[slot];
  const auto view = ssd::decode_record(bytes, available, read.spot, tier_.keyring_);
  if (!view) return handle_bad_record(slot);
  // Check the full key, because two keys may share an index entry.
  if (view->key != read.key) return finish_as_miss(slot);
  if (read.on_chunk) {
    const bool fits = read.size == SsdChunkedObject::kUnknownLength || view->body.size() == read.size;
    const bool same = view->header.record_kind() == ssd::RecordKind::kChunk && fits &&
                      view->header.fill_id == read.fill_id &&
                      record_index_hash(view->header) == read.index_hash;
    if (!same) return finish_as_miss(slot);
    return finish_read(slot, {}, {memory, view->body.data(), view->body.size()});
  }
  if (!view->header.has_meta()) return finish_as_miss(slot);
  if (tier_.options_.is_purged && tier_.options_.is_purged(view->key, view->meta, view->head)) {
    increment_counter(tier_.counters_.dead_records);
    discard_record(read);
    return finish_as_miss(slot);
  }
  if (view->header.record_kind() == ssd::RecordKind::kObject) {
    return finish_read(slot, {object_of(*view, memory), nullptr}, {});
  }
  finish_read(slot,
              {{},
               std::make_shared<const SsdChunkedObject>(
                   SsdChunkedObject{read.key, read.index_hash, view->header.fill_id, view->meta,
                                    std::string(view->head), view->header.length, tier_.chunk_bytes()})},
              {});
}

// Removes a record from the in-memory index. For an object or head record, also writes a tombstone to the
// log. Otherwise a restart could recover a record that is unreadable now, and serve it when it is outdated. A
// chunk needs no tombstone, as it is only found through its object's head record.
void SsdReader::discard_record(const ReadState& read) {
  if (read.on_chunk) {
    tier_.index_->erase_if_at_offset(read.index_hash, read.place.offset());
  } else {
    tier_.log_->remove_if_at_offset(read.index_hash, read.place.offset());
  }
}

// Handles a record that failed verification. That is disk corruption, unless the segment was freed during the
// read; then the record may have moved and the read is retried.
void SsdReader::handle_bad_record(std::uint32_t slot) {
  ReadState& read = *reads_[slot];
  if (tier_.shared_->record_address(read.place.offset()).generation == read.spot.generation) {
    increment_counter(tier_.counters_.bad_records);
    discard_record(read);
    return finish_as_miss(slot);
  }
  if (++read.moves >= kMaxMoves) return finish_as_miss(slot);
  start_or_queue_read(slot);
}

void SsdReader::finish_read(std::uint32_t slot, SsdLookupResult found, SharedBytes chunk) {
  ReadState& read = *reads_[slot];
  const OnFound on_found = std::move(read.on_found);
  const OnChunk on_chunk = std::move(read.on_chunk);
  read.on_found = nullptr;
  read.on_chunk = nullptr;
  // A timed-out read keeps its slot until the disk I/O completes.
  if (!read.busy) free_slot(slot);
  ssd::SsdCounters& counters = tier_.counters_;
  if (on_found) {
    increment_counter(found ? counters.hits : counters.misses);
    on_found(std::move(found));
  } else if (on_chunk) {
    increment_counter(chunk.data != nullptr ? counters.chunk_hits : counters.chunk_misses);
    on_chunk(std::move(chunk));
  }
}

void SsdReader::free_slot(std::uint32_t slot) {
  reads_[slot]->serial = 0;
  reads_[slot]->buffer.reset();
  free_.push_back(slot);
}

void SsdReader::cancel(std::uint32_t slot, std::uint64_t serial) {
  ReadState& read = *reads_[slot];
  if (read.serial != serial) return;
  read.on_found = nullptr;
  read.on_chunk = nullptr;
  if (!read.is_queued) return;
  dequeue_read(slot);
  free_slot(slot);
}

void SsdReader::check_read_timeouts() {
  const std::int64_t timeout_ms = tier_.options_.read_timeout_ms;
  is_disk_stalled_ = false;
  for (std::uint32_t slot = 0; slot < reads_.size(); ++slot) {
    const ReadState& read = *reads_[slot];
    is_disk_stalled_ = is_disk_stalled_ || (read.busy && loop_.now_ms() - read.submitted_ms >= timeout_ms);
    const bool is_patient = read.when_busy == BusyReadPolicy::kWait;
    const std::int64_t limit_ms = is_patient ? tier_.options_.stall_timeout_ms : timeout_ms;
    if (!read.has_callback() || !(read.busy || read.is_queued) || loop_.now_ms() - read.began_ms < limit_ms)
      continue;
    increment_counter(is_patient ? tier_.counters_.stalled_reads : tier_.counters_.slow_reads);
    if (read.is_queued) dequeue_read(slot);
    finish_as_miss(slot);
  }
  if (reads_in_flight_ > 0 || !queued_reads_.empty())
    timeout_timer_.arm(std::max<std::int64_t>(timeout_ms / 4, 10));
}

}  // namespace meridian
