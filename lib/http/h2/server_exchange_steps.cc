#include <algorithm>
#include <string>

#include "lib/http/date.h"
#include "lib/http/grpc.h"
#include "lib/http/h2/server_exchange.h"

// The state machine of an HTTP/2 exchange: handling of frames and deadlines, and the resulting handler
// callbacks.
namespace meridian::http::h2 {
namespace {

// Delay before resetting a stream that still uploads after its response (RFC 9113 section 8.1). Some curl
// releases drop a response that arrives together with the reset.
constexpr std::int64_t kStopUploadMs = 1000;

}  // namespace

bool ServerExchange::on_field(std::string_view name, std::string_view value) {
  if (phase_ == Phase::kFields ? fields_.add(name, value, link_.limits) : upload_.add_trailer(name, value))
    return true;
  link_.report_bad_message(BadMessage::kHeaderTooLarge);
  reset_stream(NGHTTP2_ENHANCE_YOUR_CALM);
  return false;
}

void ServerExchange::on_data(std::string_view bytes) {
  if (is_refused_ || stop_ms_ != 0 || !is_open()) return;
  upload_.append_data(bytes);
  if (!is_websocket()) reject_request(upload_.exceeded_limit());
  // Exclude tunnel bytes, which the tunnel's owner counts.
  if (is_tunnel_) link_.received_bytes -= std::min<std::uint64_t>(link_.received_bytes, bytes.size());
  link_.owner.schedule_exchange(*this);
}

void ServerExchange::on_frame(const nghttp2_frame& frame) {
  if ((frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) upload_.mark_ended();
  if (phase_ == Phase::kFields) {
    phase_ = Phase::kNew;
    reject_request(fields_.finish(tls() != nullptr ? "https" : "http", link_.limits));
  } else {
    if (!is_websocket() && stop_ms_ == 0) reject_request(upload_.exceeded_limit());
    upload_.update_stream_window();
  }
  link_.owner.schedule_exchange(*this);
}

void ServerExchange::on_frame_sent(const nghttp2_frame& frame) {
  download_.record_frame_sent(frame);
  if (download_.is_sent() && !upload_.has_ended() && !is_tunnel_) {
    stop_ms_ = link_.loop.now_ms() + kStopUploadMs;
    link_.owner.schedule_check_at(stop_ms_);
    link_.owner.schedule_exchange(*this);
  }
  if (low_water_ && queued_bytes() <= *low_water_) link_.owner.schedule_exchange(*this);
}

void ServerExchange::on_priority(Priority priority) {
  if (phase_ == Phase::kRunning) return download_.set_client_priority(priority);
  priority_ = priority;
}

void ServerExchange::on_closed(bool is_clean) {
  is_closed_ = true;
  is_clean_ = is_clean && download_.is_sent() && upload_.has_ended();
  link_.owner.schedule_exchange(*this);
}

void ServerExchange::reject_request(std::optional<BadMessage> bad) {
  if (!bad || !is_open() || std::exchange(is_refused_, true)) return;
  // Do not report REFUSED_STREAM here: the connection does when it sends the reset.
  if (bad == BadMessage::kH2Streams) return reset_stream(NGHTTP2_REFUSED_STREAM);
  refusal_ = bad;
  link_.owner.schedule_exchange(*this);
}

bool ServerExchange::run_one_step() {
  if (is_reset_ || is_finished()) return false;
  if ((refusal_ || stop_ms_ != 0) && handler_ != nullptr) {
    notify_closed();
    return true;
  }
  if (stop_ms_ != 0) return false;
  if (refusal_) send_error_response();
  if (phase_ == Phase::kNew && !is_refused_) {
    dispatch_request();
    return true;
  }
  if (handler_ != nullptr && upload_.is_ready()) {
    const RequestBodyBuffer::Piece piece = upload_.pop_piece();
    handler_->on_request_body(piece.bytes, piece.is_last, piece.trailers);
    return true;
  }
  if (!is_open()) return false;
  if (low_water_ && queued_bytes() <= *low_water_) {
    low_water_.reset();
    if (handler_ != nullptr && may_send()) handler_->on_drained();
    return true;
  }
  if (const auto still_ms = std::exchange(stalled_ms_, std::nullopt); still_ms && handler_ != nullptr) {
    handler_->on_stalled(*still_ms);
    return true;
  }
  download_.submit_pending();
  check_upload();
  return refusal_.has_value();
}

// Runs after all frames of the same read are processed, because some clients end a GET with an empty DATA
// frame.
void ServerExchange::dispatch_request() {
  phase_ = Phase::kRunning;
  has_body_ =
      !is_websocket() && fields_.length() != 0U && (!upload_.has_ended() || upload_.has_received_data());
  expects_continue_ = has_body_ && fields_.expects_continue();
  if (priority_ || fields_.has_priority_header()) download_.set_client_priority(priority_);
  link_.host.on_request(*this);
}

void ServerExchange::send_error_response() {
  const BadMessage bad = *std::exchange(refusal_, std::nullopt);
  const std::string_view page = link_.error_page_for(bad);
  if (fields_.has_grpc_type()) return send_grpc_error(bad);
  if (download_.has_begun()) return reset_stream(NGHTTP2_CANCEL);
  char date[kHttpDateBytes];
  format_http_date(link_.loop.wall_ms() / 1000, date);
  std::string block;
  append_field(block, "Date", std::string_view(date, sizeof date));
  if (!page.empty()) append_field(block, "Content-Type", "text/plain; charset=utf-8");
  const std::string_view blocks[] = {block};
  send_head(
      {.status = status_of(bad), .reason = {}, .blocks = blocks, .has_length = true, .length = page.size()});
  send_body(SharedBytes::copy_of(page));
  finish({});
}

// Sends the error as a gRPC status, in the trailers or in a headers-only response.
void ServerExchange::send_grpc_error(BadMessage bad) {
  std::string block;
  append_grpc_status(grpc_code_for_status(status_of(bad)),
                     "the request was refused: " + std::string(token_of(bad)), block);
  if (download_.has_begun()) return finish(block);
  append_field(block, "Content-Type", kGrpcType);
  const std::string_view blocks[] = {block};
  send_head({.status = 200, .reason = {}, .blocks = blocks});
  finish({});
}

// Once the response has started, a body without a length is treated as bidirectional streaming and may pause.
void ServerExchange::check_upload() {
  const bool has_length = fields_.length().has_value();
  if (has_body_ && !is_refused_ && (has_length || !download_.has_begun()))
    reject_request(upload_.check_timeouts(has_length));
}

bool ServerExchange::check_deadlines() {
  if (!is_open()) return true;
  if (phase_ == Phase::kFields) {
    const std::int64_t deadline_ms = started_ms_ + link_.limits.header_timeout_ms;
    if (link_.loop.now_ms() >= deadline_ms) return false;
    link_.owner.schedule_check_at(deadline_ms);
    return true;
  }
  if (stop_ms_ != 0) {
    if (link_.loop.now_ms() >= stop_ms_)
      reset_stream(NGHTTP2_NO_ERROR);
    else
      link_.owner.schedule_check_at(stop_ms_);
    return true;
  }
  // An open tunnel has its own timeout. After it closes, its remaining bytes are checked here.
  if (is_tunnel_ && handler_ != nullptr) return true;
  check_upload();
  if (const auto broken = download_.check_progress()) {
    link_.host.on_silent_timeout(*broken);
    link_.report_bad_message(BadMessage::kH2NoProgress);
    reset_stream(NGHTTP2_CANCEL);
    return true;
  }
  stalled_ms_ = download_.check_stall();
  if (stalled_ms_) link_.owner.schedule_exchange(*this);
  return true;
}

// A cleanly closed tunnel is not finished until the client's last bytes are delivered.
bool ServerExchange::is_finished() const {
  return is_closed_ && !(is_tunnel_ && is_clean_ && handler_ != nullptr && !upload_.is_delivered());
}

void ServerExchange::notify_closed() {
  if (handler_ != nullptr) std::exchange(handler_, nullptr)->on_closed(download_.is_sent());
}

}  // namespace meridian::http::h2
