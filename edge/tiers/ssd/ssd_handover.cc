#include <algorithm>
#include <future>
#include <memory>
#include <utility>

#include "edge/tiers/ssd/ssd_tier.h"

// Handover of the SSD tier to a new process during a binary upgrade. Only the process that holds the file
// lock writes, but the old process keeps reading for its remaining responses. That is safe because record
// checksums are seeded with the segment's generation number and random salt. Both change when a segment is
// rewritten, so a read of an overwritten record fails verification.
namespace meridian {
namespace {

constexpr std::uint64_t kMinOverflow = 16 << 20;

template <class Ask>
bool wait_for_result(const Ask& ask) {
  // Use a shared_ptr, because the log's thread may still hold the promise after this thread has the result.
  const auto answer = std::make_shared<std::promise<bool>>();
  ask([answer](bool is_durable) { answer->set_value(is_durable); });
  return answer->get_future().get();
}

}  // namespace

bool SsdTier::stop_writing_for_handover() {
  // Refuse the handover while this process is still taking over the file from its own predecessor, which may
  // yet take it back.
  if (writes_deferred_.load(std::memory_order_acquire)) return false;
  open_overflow_tier();
  cleaner_.reset();
  // Flush first, so that most data is written while this process still accepts writes.
  const bool is_written = wait_for_result([this](auto done) { log_->flush(std::move(done)); }) &&
                          wait_for_result([this](auto done) { log_->finish_for_handover(std::move(done)); });
  if (!is_written) {
    log_->resume_writing();
    start_cleaner();
  }
  return is_written;
}

bool SsdTier::reclaim_after_handover() {
  if (!file_->lock()) return false;
  log_->resume_writing();
  start_cleaner();
  return true;
}

void SsdTier::begin_writing() {
  log_->begin_writing();
  start_cleaner();
  writes_deferred_.store(false, std::memory_order_release);
}

// Opens a temporary tier for bodies that arrive during the handover. If that fails, as on a full disk, they
// are not stored.
void SsdTier::open_overflow_tier() {
  if (owned_overflow_) return;
  SsdOptions options;
  options.path = options_.path;
  options.size_bytes = std::max(max_object_bytes_, kMinOverflow);
  options.chunk_bytes = geometry_.chunk_bytes;
  options.buffer_bytes = options_.buffer_bytes;
  options.read_buffer_bytes = options_.read_buffer_bytes / 4;
  options.key_file = options_.key_file;
  options.io = options_.io;
  options.recovery_threads = 1;
  options.read_timeout_ms = options_.read_timeout_ms;
  options.stall_timeout_ms = options_.stall_timeout_ms;
  options.disk = options_.disk;
  options.clock = options_.clock;
  options.temporary = true;
  auto opened = open(std::move(options));
  if (!opened) return;
  owned_overflow_ = *std::move(opened);
  overflow_.store(owned_overflow_.get(), std::memory_order_release);
}

}  // namespace meridian
