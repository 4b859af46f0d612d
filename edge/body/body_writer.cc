#include "edge/body/body_writer.h"

#include <algorithm>
#include <utility>

#include "lib/base/check.h"

namespace meridian::edge {
namespace {

// This much of a stalled client's queue is never taken back: TLS may have started to send a record of it.
constexpr std::size_t kCommittedBytes = std::size_t{32} << 10U;

}  // namespace

BodyWriter::Progress BodyWriter::write() {
  if (state_ != State::kWriting || is_paused_) return Progress::kWaiting;
  const std::size_t max_piece_bytes = length_ ? SIZE_MAX : QueueLimits::kChunkedBytes;
  QueueLimits limits = source_->limits();
  while (!plan_.is_done()) {
    const std::size_t limit_bytes = std::min(limits.read_bytes, max_piece_bytes);
    const bool has_room = exchange_->queued_bytes() <= limit_bytes;
    const Span wanted = plan_.wanted();
    BodyRead piece =
        source_->read({wanted.begin, wanted.end, has_room ? max_piece_bytes : 0, plan_.is_last_part()});
    if (piece.status == BodyRead::Status::kPending)
      return has_room ? Progress::kWaiting : wait_for_queue(limit_bytes);
    const bool is_caught_up = piece.is_caught_up;
    if (!accept(std::move(piece))) return Progress::kAborted;
    if (plan_.is_done()) break;
    if (is_caught_up) return Progress::kWaiting;
    limits = source_->limits();
  }
  if (limits.finish_bytes != SIZE_MAX && exchange_->queued_bytes() > limits.finish_bytes)
    return wait_for_queue(limits.finish_bytes);
  state_ = State::kComplete;
  return Progress::kComplete;
}

// Returns false if the response was aborted.
[[gnu::always_inline]] inline bool BodyWriter::accept(BodyRead&& piece) {
  if (piece.status == BodyRead::Status::kFailed) return abort(source_->error());
  const std::uint64_t expected = plan_.wanted().begin;
  if (piece.status == BodyRead::Status::kEnd)
    return piece.offset == expected ? accept_end()
                                    : abort("the body ends before the offset that the response needs");
  if (piece.offset != expected || piece.bytes.size == 0) [[unlikely]]
    return abort_misplaced(piece);
  if (length_ && piece.end_offset() > *length_) [[unlikely]]
    return abort("the body is longer than its announced length");
  plan_.advance(std::move(piece.bytes), [this](Slice&& bytes) { exchange_->send_body(std::move(bytes)); });
  return !piece.is_last || !plan_.is_whole() || accept_end();
}

bool BodyWriter::accept_end() {
  if (!plan_.is_whole() || (length_ && plan_.wanted().begin != *length_)) [[unlikely]]
    return abort("the body is shorter than its announced length");
  plan_.end_whole();
  return true;
}

BodyWriter::Progress BodyWriter::wait_for_queue(std::size_t limit_bytes) {
  // A long queue is refilled in large steps.
  exchange_->wait_for_room(std::min(limit_bytes, http::Exchange::kHighWater / 4));
  return Progress::kWaiting;
}

bool BodyWriter::abort_misplaced(const BodyRead& piece) {
  BUG_COUNT();
  return abort("internal error: the source returned " + std::to_string(piece.bytes.size) +
               " bytes at offset " + std::to_string(piece.offset) + " for offset " +
               std::to_string(plan_.wanted().begin));
}

// Only a reset tells the client that the announced body is incomplete.
bool BodyWriter::abort(std::string_view error) {
  error_ = error;
  state_ = State::kAborted;
  exchange_->abort();
  return false;
}

bool BodyWriter::on_stalled(std::int64_t duration_ms) {
  if (state_ != State::kWriting && state_ != State::kComplete) return true;
  const std::size_t queued = exchange_->queued_bytes();
  const std::uint64_t rewindable = length_ ? plan_.rewindable(queued - std::min(queued, kCommittedBytes)) : 0;
  const Release release = source_->release({duration_ms, queued, state_ == State::kComplete,
                                            plan_.is_multipart(), plan_.offset_after_rewind(rewindable)});
  if (release == Release::kFail) return abort(source_->error());
  if (release == Release::kKeep) return true;
  if (!std::exchange(is_paused_, true)) counters_.add(stats::kStalled);
  const std::size_t taken = exchange_->take_back(release == Release::kRewind ? rewindable : 0);
  plan_.rewind(taken);
  if (taken > 0) state_ = State::kWriting;
  return true;
}

bool BodyWriter::on_drained() {
  is_paused_ = false;
  return state_ == State::kWriting;
}

}  // namespace meridian::edge
