#include "lib/http/multiplexed/request_body_buffer.h"

#include <utility>

#include "lib/base/allocation_meter.h"
#include "lib/http/h1/http1.h"

namespace meridian::http {

RequestBodyBuffer::~RequestBodyBuffer() {
  if (is_wanted_) --context_.waiting_body_readers;
  context_.window.on_bytes_discarded(window_.buffered_bytes());
  context_.header_memory.release_bytes(trailers_.size());
}

void RequestBodyBuffer::append_data(std::string_view bytes) {
  constexpr std::size_t kPieceBytes = std::size_t{64} << 10U;
  if (pieces_.empty() || pieces_.back().size() + bytes.size() > kPieceBytes) {
    const bool is_behind = !pieces_.empty();
    pieces_.emplace_back();
    if (is_behind) pieces_.back().reserve(kPieceBytes);
  }
  AllocationMeter::charge(bytes.size());
  pieces_.back().append(bytes);
  bytes_ += bytes.size();
  window_.on_bytes_received(bytes.size());
  context_.window.on_bytes_received(bytes.size());
}

bool RequestBodyBuffer::add_trailer(std::string_view name, std::string_view value) {
  if (!trailer_count_.count_and_check_field(name, value, context_.limits))
    return !trailer_count_.exceeds_hard_limit(context_.limits);
  const std::size_t before = trailers_.size();
  append_field(trailers_, name, value);
  context_.header_memory.charge_bytes(trailers_.size() - before);
  // Always allow small trailers, even if request headers have used up the connection's limit on header
  // memory.
  return trailers_.size() <= 1024 || !context_.header_memory.is_full();
}

void RequestBodyBuffer::update_stream_window() const {
  if (!has_ended_) framing_.update_receive_window(window_);
}

std::optional<BadMessageReason> RequestBodyBuffer::exceeded_limit() const {
  if (context_.limits.body_bytes != 0 && bytes_ > context_.limits.body_bytes)
    return BadMessageReason::kBodyTooLarge;
  return trailer_count_.exceeded_limit();
}

void RequestBodyBuffer::request_next_piece() {
  if (!std::exchange(is_wanted_, true)) ++context_.waiting_body_readers;
}

RequestBodyBuffer::Piece RequestBodyBuffer::pop_body_chunk() {
  const std::int64_t now_ms = context_.loop.now_ms();
  Piece piece;
  if (!pieces_.empty()) {
    piece.bytes = std::move(pieces_.front());
    pieces_.pop_front();
  }
  is_wanted_ = false;
  --context_.waiting_body_readers;
  deadline_ms_ = 0;
  rate_meter_.stop_waiting(now_ms);
  unmetered_bytes_ += piece.bytes.size();
  window_.on_bytes_consumed(piece.bytes.size(), now_ms);
  context_.window.on_bytes_consumed(piece.bytes.size(), now_ms);
  update_stream_window();
  is_delivered_ = piece.is_last = has_ended_ && pieces_.empty();
  if (piece.is_last) {
    parse_header_block(trailers_, piece.trailers);
    remove_forbidden_trailers(piece.trailers);
  }
  return piece;
}

void RequestBodyBuffer::discard(std::size_t unbuffered_bytes) {
  const std::size_t bytes = window_.buffered_bytes() + unbuffered_bytes;
  pieces_.clear();
  for (ReceiveWindow* const window : {&window_, &context_.window}) {
    window->on_bytes_received(unbuffered_bytes);
    window->on_bytes_consumed(bytes, context_.loop.now_ms());
  }
  update_stream_window();
}

std::optional<BadMessageReason> RequestBodyBuffer::check_timeouts(bool has_length) {
  if (!is_wanted_ || has_ended_ || !pieces_.empty()) return std::nullopt;
  const std::int64_t now_ms = context_.loop.now_ms();
  const ServerLimits& limits = context_.limits;
  // If unread data of other streams fills the connection's flow-control window, the client cannot send this
  // body. That is not its fault, so restart the body timeout and the rate measurement.
  if (context_.window.buffered_bytes() >= context_.window.size()) {
    rate_meter_ = {};
    deadline_ms_ = 0;
  }
  if (deadline_ms_ == 0)
    deadline_ms_ =
        now_ms + (body_timeout_override_ms_ != 0 ? body_timeout_override_ms_ : limits.body_timeout_ms);
  if (now_ms >= deadline_ms_) return BadMessageReason::kBodyTimeout;
  // A body of unknown length has no minimum rate, because it may be generated as it is sent.
  if (unmetered_bytes_ != 0 &&
      !rate_meter_.record_transfer(std::exchange(unmetered_bytes_, 0), now_ms,
                                   has_length ? limits.body_rate_bytes : 0, limits.body_timeout_ms))
    return BadMessageReason::kBodyRate;
  rate_meter_.start_waiting(now_ms);
  context_.owner.schedule_deadline_check(deadline_ms_);
  return std::nullopt;
}

}  // namespace meridian::http
