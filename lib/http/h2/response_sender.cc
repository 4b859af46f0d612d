#include "lib/http/h2/response_sender.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>
#include <vector>

#include "lib/http/h2/header_nv_list.h"

namespace meridian::http::h2 {
namespace {

// A stream that has sent nothing for this long counts as stalled.
constexpr std::int64_t kStreamStallMs = 1000;
constexpr std::size_t kSpareQueues = 256;
constexpr std::size_t kSpareQueueBytes = 16384;

// Per-thread pool of empty queues, whose memory later responses reuse.
thread_local std::vector<OutputQueue> spare_queues;

class Digits {
 public:
  explicit Digits(std::uint64_t number)
      : size_(static_cast<std::size_t>(std::to_chars(text_.data(), text_.data() + text_.size(), number).ptr -
                                       text_.data())) {}
  std::string_view view() const { return {text_.data(), size_}; }

 private:
  std::array<char, 20> text_{};
  std::size_t size_;
};

}  // namespace

ResponseSender::ResponseSender(ConnectionContext& context, std::int32_t stream_id)
    : context_(context), stream_id_(stream_id) {
  if (spare_queues.empty()) return;
  queue_ = std::move(spare_queues.back());
  spare_queues.pop_back();
}

ResponseSender::~ResponseSender() {
  if (queue_.empty() && queue_.memory_bytes() <= kSpareQueueBytes && spare_queues.size() < kSpareQueues)
    spare_queues.push_back(std::move(queue_));
}

void ResponseSender::set_client_priority(std::optional<Priority> priority) {
  has_priority_ = true;
  if (priority) apply_priority(*priority);
}

void ResponseSender::apply_priority(Priority priority) {
  const nghttp2_extpri value{priority.urgency, priority.is_incremental ? 1 : 0};
  nghttp2_session_change_extpri_stream_priority(context_.session.native_handle(), stream_id_, &value, 1);
}

void ResponseSender::send_1xx_response(int status, std::string_view block) {
  const Digits code(static_cast<std::uint64_t>(status));
  HeaderNvList& fields = scratch_header_list();
  fields.add(":status", code.view());
  fields.add_header_block(block);
  nghttp2_submit_headers(context_.session.native_handle(), NGHTTP2_FLAG_NONE, stream_id_, nullptr,
                         fields.data(), fields.size(), nullptr);
}

void ResponseSender::begin_response(const OutgoingResponseHead& start, bool to_head) {
  status_ = start.status;
  is_event_stream_ = start.is_event_stream;
  has_body_ = !to_head && status_ != 204 && status_ != 304;
  if (start.has_length && status_ != 204) length_ = start.length;
  if (has_body_ && length_.value_or(0) > 0) return submit_head(start.blocks, false);
  // Defer the headers, so that an immediate finish() can end the stream in the HEADERS frame, as gRPC
  // requires for a status-only response.
  for (const std::string_view block : start.blocks) head_.append(block);
  head_waits_ = true;
}

void ResponseSender::submit_head(std::span<const std::string_view> blocks, bool ends_stream) {
  const Digits code(static_cast<std::uint64_t>(status_));
  const Digits length(length_.value_or(0));
  HeaderNvList& fields = scratch_header_list();
  fields.add(":status", code.view());
  std::string_view type;
  for (const std::string_view block : blocks) {
    if (const std::string_view named = fields.add_header_block(block); !named.empty()) type = named;
  }
  if (length_) fields.add("content-length", length.view());
  if (!ends_stream && !has_priority_) apply_priority(priority_for_content_type(type));
  const nghttp2_data_provider body = Session::data_provider_for(*this);
  nghttp2_submit_response(context_.session.native_handle(), stream_id_, fields.data(), fields.size(),
                          ends_stream ? nullptr : &body);
}

void ResponseSender::queue_body(SharedBytes bytes) {
  if (!has_body_ || bytes.size == 0) return;
  if (length_ && bytes.size > *length_ - added_bytes_) {
    is_overflown_ = true;
    bytes.size = static_cast<std::size_t>(*length_ - added_bytes_);
  }
  if (queue_.empty()) start_stall_tracking();
  added_bytes_ += bytes.size;
  queue_.append(std::move(bytes));
}

bool ResponseSender::finish(std::string_view trailer_block) {
  if (queue_.empty()) start_stall_tracking();
  is_finished_ = true;
  if (!has_body_) return true;
  trailers_ = trailer_block;
  return !is_overflown_ && length_.value_or(added_bytes_) == added_bytes_;
}

void ResponseSender::start_stall_tracking() {
  moved_ms_ = context_.loop.now_ms();
  stall_ms_ = moved_ms_ + kStreamStallMs;
  progress_.start_waiting(moved_ms_);
  context_.owner.schedule_deadline_check(moved_ms_ +
                                         std::min(kStreamStallMs, context_.limits.write_timeout_ms));
}

void ResponseSender::submit_pending_frames() {
  if (std::exchange(head_waits_, false)) {
    const std::string head = std::exchange(head_, {});
    const std::string_view blocks[] = {head};
    submit_head(blocks, is_finished_ && queue_.empty() && trailers_.empty());
  }
  if (is_deferred_ && has_unsent_data()) {
    is_deferred_ = false;
    nghttp2_session_resume_data(context_.session.native_handle(), stream_id_);
  }
}

std::size_t ResponseSender::withdraw_unsent_body(std::size_t bytes) {
  // Withdraw bytes only if the body has a declared length. This matches HTTP/1.1, which cannot withdraw part
  // of a chunked body, so callers never expect to resend a body of unknown length.
  bytes = length_ ? std::min(bytes, queue_.size()) : 0;
  queue_.drop_tail(bytes);
  added_bytes_ -= bytes;
  if (bytes > 0) is_finished_ = false;
  return bytes;
}

BodySource::NextChunk ResponseSender::peek_next_chunk(std::size_t max_bytes) {
  NextChunk next;
  next.bytes = std::min(max_bytes, queue_.size());
  next.is_last = is_finished_ && next.bytes == queue_.size();
  is_deferred_ = next.bytes == 0 && !next.is_last;
  if (next.is_last && !trailers_.empty()) {
    HeaderNvList& fields = scratch_header_list();
    fields.add_header_block(trailers_);
    next.has_trailers = nghttp2_submit_trailer(context_.session.native_handle(), stream_id_, fields.data(),
                                               fields.size()) == 0;
  }
  return next;
}

void ResponseSender::move_chunk_to(std::string& output, std::size_t bytes) {
  queue_.move_front_to_string(output, bytes);
  body_bytes_ += bytes;
  context_.body_bytes += bytes;
  moved_ms_ = context_.loop.now_ms();
  progress_.record_transfer(bytes, moved_ms_);
  if (!has_unsent_data()) progress_.stop_waiting();
  if (queue_.empty()) return;
  stall_ms_ = moved_ms_ + kStreamStallMs;
  context_.owner.schedule_deadline_check(stall_ms_);
}

void ResponseSender::record_frame_sent(const nghttp2_frame& frame) {
  frame_bytes_ += kFrameHeadBytes + frame.hd.length;
  is_fully_sent_ = (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

std::optional<std::int64_t> ResponseSender::stall_ms_if_report_due() {
  if (queue_.empty()) return std::nullopt;
  const std::int64_t now_ms = context_.loop.now_ms();
  const bool is_due = now_ms >= stall_ms_;
  if (is_due) stall_ms_ = now_ms + (now_ms - moved_ms_);
  context_.owner.schedule_deadline_check(stall_ms_);
  return is_due ? std::optional(now_ms - moved_ms_) : std::nullopt;
}

std::optional<ServerConnectionOwner::TimeoutKind> ResponseSender::check_write_timeout() {
  if (!has_unsent_data()) return std::nullopt;
  const ServerLimits& limits = context_.limits;
  const std::int64_t now_ms = context_.loop.now_ms();
  // Restart the write timeout while this stream's flow-control window is open. The client is not blocking the
  // stream then: it waits for more urgent streams or for the connection, which has its own timeout.
  if (nghttp2_session_get_stream_remote_window_size(context_.session.native_handle(), stream_id_) > 0)
    progress_.stop_waiting();
  progress_.start_waiting(now_ms);
  const auto broken = progress_.check_timeout(now_ms, limits.write_timeout_ms,
                                              is_event_stream_ ? 0 : limits.write_rate_bytes);
  if (!broken)
    context_.owner.schedule_deadline_check(progress_.next_timeout_check_ms(limits.write_timeout_ms));
  return broken;
}

}  // namespace meridian::http::h2
