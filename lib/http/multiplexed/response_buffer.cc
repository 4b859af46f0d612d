#include "lib/http/multiplexed/response_buffer.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace meridian::http {
namespace {

// A stream that has sent nothing for this long counts as stalled.
constexpr std::int64_t kStreamStallMs = 1000;
constexpr std::size_t kSpareQueues = 256;
constexpr std::size_t kSpareQueueBytes = 16384;
// This leaves room for the key and the head of a cached object.
constexpr std::size_t kMaxOwnerOverheadBytes = 2048;

// Per-thread pool of empty queues, whose memory later responses reuse.
thread_local std::vector<OutputQueue> spare_queues;

}  // namespace

ResponseBuffer::ResponseBuffer(MultiplexContext& context, StreamFraming& framing)
    : context_(context), framing_(framing) {
  if (spare_queues.empty()) return;
  queue_ = std::move(spare_queues.back());
  spare_queues.pop_back();
}

ResponseBuffer::~ResponseBuffer() {
  if (queue_.empty() && queue_.memory_bytes() <= kSpareQueueBytes && spare_queues.size() < kSpareQueues)
    spare_queues.push_back(std::move(queue_));
}

void ResponseBuffer::begin_response(const OutgoingResponseHead& start, bool to_head) {
  status_ = start.status;
  is_event_stream_ = start.is_event_stream;
  has_body_ = !to_head && status_ != 204 && status_ != 304;
  if (start.has_length && status_ != 204) length_ = start.length;
  if (has_body_ && length_.value_or(0) > 0)
    return framing_.submit_head({status_, start.blocks, length_}, false);
  // Defer the headers, so that an immediate finish() can end the stream in the HEADERS frame, as gRPC
  // requires for a status-only response.
  for (const std::string_view block : start.blocks) head_.append(block);
  head_waits_ = true;
}

void ResponseBuffer::queue_body(SharedBytes bytes) {
  if (!has_body_ || bytes.size == 0) return;
  if (length_ && bytes.size > *length_ - added_bytes_) {
    is_overflown_ = true;
    bytes.size = static_cast<std::size_t>(*length_ - added_bytes_);
  }
  if (queue_.empty()) start_stall_tracking();
  added_bytes_ += bytes.size;
  // A whole body needs no copy, unless a reference would keep a much larger buffer in memory.
  if (bytes.size > 0 && length_ == bytes.size && bytes.owner &&
      bytes.owner->footprint_bytes() <= bytes.size + kMaxOwnerOverheadBytes)
    return queue_.append_reference(std::move(bytes));
  queue_.append(std::move(bytes));
}

bool ResponseBuffer::finish(std::string_view trailer_block) {
  if (queue_.empty()) start_stall_tracking();
  is_finished_ = true;
  if (!has_body_) return true;
  trailers_ = trailer_block;
  return !is_overflown_ && length_.value_or(added_bytes_) == added_bytes_;
}

void ResponseBuffer::start_stall_tracking() {
  moved_ms_ = context_.loop.now_ms();
  stall_ms_ = moved_ms_ + kStreamStallMs;
  progress_.start_waiting(moved_ms_);
  context_.owner.schedule_deadline_check(moved_ms_ +
                                         std::min(kStreamStallMs, context_.limits.write_timeout_ms));
}

void ResponseBuffer::submit_pending_frames() {
  if (std::exchange(head_waits_, false)) {
    const std::string head = std::exchange(head_, {});
    const std::string_view blocks[] = {head};
    framing_.submit_head({status_, blocks, length_}, is_finished_ && queue_.empty() && trailers_.empty());
  }
  if (is_deferred_ && has_unsent_data()) {
    is_deferred_ = false;
    framing_.resume_body();
  }
}

std::size_t ResponseBuffer::withdraw_unsent_body(std::size_t bytes) {
  // Withdraw bytes only if the body has a declared length. This matches HTTP/1.1, which cannot withdraw part
  // of a chunked body, so callers never expect to resend a body of unknown length.
  bytes = length_ ? std::min(bytes, queue_.size()) : 0;
  queue_.drop_tail(bytes);
  added_bytes_ -= bytes;
  if (bytes > 0) is_finished_ = false;
  return bytes;
}

ResponseBuffer::Chunk ResponseBuffer::peek_chunk(std::size_t max_bytes) {
  Chunk next;
  next.bytes = std::min(max_bytes, queue_.size());
  next.is_last = is_finished_ && next.bytes == queue_.size();
  is_deferred_ = next.bytes == 0 && !next.is_last;
  return next;
}

void ResponseBuffer::move_chunk_to(std::string& output, std::size_t bytes) {
  queue_.move_front_to_string(output, bytes);
  record_chunk_taken(bytes);
}

SharedBytes ResponseBuffer::take_piece(std::size_t max_bytes) {
  SharedBytes piece = queue_.take_front(max_bytes);
  record_chunk_taken(piece.size);
  return piece;
}

void ResponseBuffer::record_chunk_taken(std::size_t bytes) {
  body_bytes_ += bytes;
  context_.body_bytes += bytes;
  moved_ms_ = context_.loop.now_ms();
  progress_.record_transfer(bytes, moved_ms_);
  if (!has_unsent_data()) progress_.stop_waiting();
  if (queue_.empty()) return;
  stall_ms_ = moved_ms_ + kStreamStallMs;
  context_.owner.schedule_deadline_check(stall_ms_);
}

std::optional<std::int64_t> ResponseBuffer::stall_ms_if_report_due() {
  if (queue_.empty()) return std::nullopt;
  const std::int64_t now_ms = context_.loop.now_ms();
  const bool is_due = now_ms >= stall_ms_;
  if (is_due) stall_ms_ = now_ms + (now_ms - moved_ms_);
  context_.owner.schedule_deadline_check(stall_ms_);
  return is_due ? std::optional(now_ms - moved_ms_) : std::nullopt;
}

std::optional<ServerConnectionOwner::TimeoutKind> ResponseBuffer::check_write_timeout() {
  if (!has_unsent_data()) return std::nullopt;
  const ServerLimits& limits = context_.limits;
  const std::int64_t now_ms = context_.loop.now_ms();
  // Restart the write timeout while this stream's flow-control window is open. The client is not blocking the
  // stream then: it waits for more urgent streams or for the connection, which has its own timeout.
  if (framing_.is_send_window_open()) progress_.stop_waiting();
  progress_.start_waiting(now_ms);
  const auto broken = progress_.check_timeout(now_ms, limits.write_timeout_ms,
                                              is_event_stream_ ? 0 : limits.write_rate_bytes);
  if (!broken)
    context_.owner.schedule_deadline_check(progress_.next_timeout_check_ms(limits.write_timeout_ms));
  return broken;
}

}  // namespace meridian::http
