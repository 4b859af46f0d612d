#include <algorithm>
#include <string>

#include "lib/http/date.h"
#include "lib/http/grpc.h"
#include "lib/http/h2/server_exchange.h"

// The life of an exchange: what its frames and deadlines do to it, and what its handler hears of that.
namespace meridian::http::h2 {
namespace {

// The rest of a request is of no use behind its response, and a reset says so (RFC 9113 section 8.1). Some
// releases of curl drop a response that comes together with that reset, so the reset waits.
constexpr std::int64_t kStopUploadMs = 1000;

}  // namespace

bool ServerExchange::on_field(std::string_view name, std::string_view value) {
  if (phase_ == Phase::kFields ? fields_.add(name, value, link_.limits) : upload_.add_trailer(name, value))
    return true;
  link_.report(BadMessage::kHeaderTooLarge);
  reset(NGHTTP2_ENHANCE_YOUR_CALM);
  return false;
}

void ServerExchange::on_data(std::string_view bytes) {
  if (is_refused_ || stop_ms_ != 0 || !is_open()) return;
  upload_.add(bytes);
  if (!is_websocket()) refuse(upload_.excess());
  // The owner of a tunnel counts its bytes.
  if (is_tunnel_) link_.received_bytes -= std::min<std::uint64_t>(link_.received_bytes, bytes.size());
  link_.owner.wake(*this);
}

void ServerExchange::on_frame(const nghttp2_frame& frame) {
  if ((frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) upload_.end();
  if (phase_ == Phase::kFields) {
    phase_ = Phase::kNew;
    refuse(fields_.finish(tls() != nullptr ? "https" : "http", link_.limits));
  } else {
    if (!is_websocket() && stop_ms_ == 0) refuse(upload_.excess());
    upload_.offer_window();
  }
  link_.owner.wake(*this);
}

void ServerExchange::on_frame_sent(const nghttp2_frame& frame) {
  download_.note_sent(frame);
  if (download_.is_sent() && !upload_.has_ended() && !is_tunnel_) {
    stop_ms_ = link_.loop.now_ms() + kStopUploadMs;
    link_.owner.wake_at(stop_ms_);
    link_.owner.wake(*this);
  }
  if (low_water_ && queued_bytes() <= *low_water_) link_.owner.wake(*this);
}

void ServerExchange::on_priority(Priority priority) {
  if (phase_ == Phase::kRunning) return download_.prioritize(priority);
  priority_ = priority;
}

void ServerExchange::on_closed(bool is_clean) {
  is_closed_ = true;
  is_clean_ = is_clean && download_.is_sent() && upload_.has_ended();
  link_.owner.wake(*this);
}

void ServerExchange::refuse(std::optional<BadMessage> bad) {
  if (!bad || !is_open() || std::exchange(is_refused_, true)) return;
  // The connection reports these resets.
  if (bad == BadMessage::kH2Streams) return reset(NGHTTP2_REFUSED_STREAM);
  refusal_ = bad;
  link_.owner.wake(*this);
}

bool ServerExchange::step() {
  if (is_reset_ || is_over()) return false;
  if ((refusal_ || stop_ms_ != 0) && handler_ != nullptr) {
    tell_end();
    return true;
  }
  if (stop_ms_ != 0) return false;
  if (refusal_) send_refusal();
  if (phase_ == Phase::kNew && !is_refused_) {
    dispatch();
    return true;
  }
  if (handler_ != nullptr && upload_.is_ready()) {
    const Upload::Piece piece = upload_.take();
    handler_->on_request_body(piece.bytes, piece.is_last, piece.trailers);
    return true;
  }
  if (!is_open()) return false;
  if (low_water_ && queued_bytes() <= *low_water_) {
    low_water_.reset();
    if (handler_ != nullptr && may_send()) handler_->on_drained();
    return true;
  }
  if (const auto still_ms = std::exchange(still_ms_, std::nullopt); still_ms && handler_ != nullptr) {
    handler_->on_stalled(*still_ms);
    return true;
  }
  download_.submit();
  check_upload();
  return refusal_.has_value();
}

// Runs after all frames of the same read: some clients end a GET with an empty DATA frame.
void ServerExchange::dispatch() {
  phase_ = Phase::kRunning;
  has_body_ = !is_websocket() && fields_.length() != 0U && (!upload_.has_ended() || upload_.has_come());
  expects_continue_ = has_body_ && fields_.expects_continue();
  if (priority_ || fields_.names_priority()) download_.prioritize(priority_);
  link_.host.on_request(*this);
}

void ServerExchange::send_refusal() {
  const BadMessage bad = *std::exchange(refusal_, std::nullopt);
  const std::string_view page = link_.page_for(bad);
  if (fields_.has_grpc_type()) return refuse_call(bad);
  if (download_.has_begun()) return reset(NGHTTP2_CANCEL);
  char date[kHttpDateBytes];
  format_http_date(link_.loop.wall_ms() / 1000, date);
  std::string block;
  append_field(block, "Date", std::string_view(date, sizeof date));
  if (!page.empty()) append_field(block, "Content-Type", "text/plain; charset=utf-8");
  const std::string_view blocks[] = {block};
  send_head(
      {.status = status_of(bad), .reason = {}, .blocks = blocks, .has_length = true, .length = page.size()});
  send_body(Slice::copy_of(page));
  finish({});
}

// A client of gRPC reads a status, in the trailers or in a head without a body.
void ServerExchange::refuse_call(BadMessage bad) {
  std::string block;
  append_grpc_status(grpc_code_for(status_of(bad)), "the request was refused: " + std::string(token_of(bad)),
                     block);
  if (download_.has_begun()) return finish(block);
  append_field(block, "Content-Type", kGrpcType);
  const std::string_view blocks[] = {block};
  send_head({.status = 200, .reason = {}, .blocks = blocks});
  finish({});
}

// Once the response flows, a body without a length is one side of a conversation and may pause.
void ServerExchange::check_upload() {
  const bool has_length = fields_.length().has_value();
  if (has_body_ && !is_refused_ && (has_length || !download_.has_begun())) refuse(upload_.check(has_length));
}

bool ServerExchange::check() {
  if (!is_open()) return true;
  if (phase_ == Phase::kFields) {
    const std::int64_t deadline_ms = started_ms_ + link_.limits.header_timeout_ms;
    if (link_.loop.now_ms() >= deadline_ms) return false;
    link_.owner.wake_at(deadline_ms);
    return true;
  }
  if (stop_ms_ != 0) {
    if (link_.loop.now_ms() >= stop_ms_)
      reset(NGHTTP2_NO_ERROR);
    else
      link_.owner.wake_at(stop_ms_);
    return true;
  }
  // A tunnel has a timeout of its own, but its last bytes may outlast it.
  if (is_tunnel_ && handler_ != nullptr) return true;
  check_upload();
  if (const auto broken = download_.check_progress()) {
    link_.host.on_silent_timeout(*broken);
    link_.report(BadMessage::kH2NoProgress);
    reset(NGHTTP2_CANCEL);
    return true;
  }
  still_ms_ = download_.check_stall();
  if (still_ms_) link_.owner.wake(*this);
  return true;
}

// A tunnel still gets the last bytes of its client.
bool ServerExchange::is_over() const {
  return is_closed_ && !(is_tunnel_ && is_clean_ && handler_ != nullptr && !upload_.is_delivered());
}

void ServerExchange::tell_end() {
  if (handler_ != nullptr) std::exchange(handler_, nullptr)->on_closed(download_.is_sent());
}

}  // namespace meridian::http::h2
