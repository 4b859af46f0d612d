#include "edge/body/body_writer.h"

#include <algorithm>
#include <utility>

#include "lib/base/check.h"

namespace meridian::edge {
namespace {

// This many bytes at the front of a stalled client's queue are never discarded. They may belong to a TLS
// record that is already partly sent.
constexpr std::size_t kCommittedBytes = std::size_t{32} << 10U;

}  // namespace

template <bool kIsPaced>
BodyWriter::Progress BodyWriter::write(std::size_t* allowance) {
  if (state_ != State::kWriting || is_paused_) return Progress::kWaiting;
  const std::size_t max_piece_bytes = length_ ? SIZE_MAX : ClientQueueLimits::kChunkedBytes;
  ClientQueueLimits limits = source_->client_queue_limits();
  while (!range_cursor_.is_done()) {
    const std::size_t limit_bytes = std::min(limits.read_bytes, max_piece_bytes);
    const bool has_capacity = exchange_->queued_bytes() <= limit_bytes;
    const ByteSpan wanted = range_cursor_.remaining_range();
    std::size_t max_bytes = has_capacity ? max_piece_bytes : 0;
    if constexpr (kIsPaced) max_bytes = std::min(max_bytes, *allowance);
    BodyReadResult piece = source_->read({wanted.begin, wanted.end, max_bytes, range_cursor_.is_last_part()});
    if constexpr (kIsPaced) *allowance -= std::min(*allowance, piece.bytes.size);
    if (piece.status == BodyReadResult::Status::kPending)
      return has_capacity ? Progress::kWaiting : wait_for_queue_to_drain(limit_bytes);
    const bool is_caught_up = piece.is_caught_up;
    if (!write_piece(std::move(piece))) return Progress::kAborted;
    if (range_cursor_.is_done()) break;
    if (is_caught_up) return Progress::kWaiting;
    limits = source_->client_queue_limits();
  }
  if (limits.finish_bytes != SIZE_MAX && exchange_->queued_bytes() > limits.finish_bytes)
    return wait_for_queue_to_drain(limits.finish_bytes);
  state_ = State::kComplete;
  return Progress::kComplete;
}

template BodyWriter::Progress BodyWriter::write<false>(std::size_t*);
template BodyWriter::Progress BodyWriter::write<true>(std::size_t*);

// Queues one piece of the body for the client. Returns false if the response was aborted.
[[gnu::always_inline]] inline bool BodyWriter::write_piece(BodyReadResult&& piece) {
  if (piece.status == BodyReadResult::Status::kFailed) return abort(source_->error());
  const std::uint64_t expected = range_cursor_.remaining_range().begin;
  if (piece.status == BodyReadResult::Status::kEnd)
    return piece.offset == expected ? handle_end_of_body()
                                    : abort("the body ends before the offset that the response needs");
  if (piece.offset != expected || piece.bytes.size == 0) [[unlikely]]
    return abort_on_wrong_offset(piece);
  if (length_ && piece.end_offset() > *length_) [[unlikely]]
    return abort("the body is longer than its announced length");
  range_cursor_.advance(std::move(piece.bytes),
                        [this](SharedBytes&& bytes) { exchange_->send_body(std::move(bytes)); });
  return !piece.is_last || !range_cursor_.is_whole_body() || handle_end_of_body();
}

bool BodyWriter::handle_end_of_body() {
  if (!range_cursor_.is_whole_body() || (length_ && range_cursor_.remaining_range().begin != *length_))
      [[unlikely]]
    return abort("the body is shorter than its announced length");
  range_cursor_.mark_end_of_body();
  return true;
}

BodyWriter::Progress BodyWriter::wait_for_queue_to_drain(std::size_t limit_bytes) {
  // Wait until the queue is mostly empty, so that it is refilled in large batches.
  exchange_->notify_when_drained_to(std::min(limit_bytes, http::Exchange::kHighWater / 4));
  return Progress::kWaiting;
}

bool BodyWriter::abort_on_wrong_offset(const BodyReadResult& piece) {
  BUG_COUNT();
  return abort("internal error: the source returned " + std::to_string(piece.bytes.size) +
               " bytes at offset " + std::to_string(piece.offset) + " for offset " +
               std::to_string(range_cursor_.remaining_range().begin));
}

// Resets the response, which is the only way to signal an incomplete body to the client.
bool BodyWriter::abort(std::string_view error) {
  error_ = error;
  state_ = State::kAborted;
  exchange_->abort();
  return false;
}

bool BodyWriter::on_client_stalled(std::int64_t duration_ms) {
  if (state_ != State::kWriting && state_ != State::kComplete) return true;
  const std::size_t queued = exchange_->queued_bytes();
  const std::uint64_t rewindable =
      length_ ? range_cursor_.rewindable_bytes(queued - std::min(queued, kCommittedBytes)) : 0;
  const StallReleaseAction release = source_->release_for_stalled_client(
      {duration_ms, queued, state_ == State::kComplete, range_cursor_.is_multipart(),
       range_cursor_.offset_after_rewind(rewindable)});
  if (release == StallReleaseAction::kFail) return abort(source_->error());
  if (release == StallReleaseAction::kKeep) return true;
  if (!std::exchange(is_paused_, true)) counters_.add(stats::kStalled);
  const std::size_t taken =
      exchange_->withdraw_unsent_body(release == StallReleaseAction::kRewind ? rewindable : 0);
  range_cursor_.rewind(taken);
  if (taken > 0) state_ = State::kWriting;
  return true;
}

bool BodyWriter::on_drained() {
  is_paused_ = false;
  return state_ == State::kWriting;
}

}  // namespace meridian::edge
