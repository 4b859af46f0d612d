#include "lib/http/h2/server_exchange.h"

#include <string>

#include "lib/base/check.h"
#include "lib/http/h2/websocket.h"

// The Exchange methods of an HTTP/2 stream, which the handler calls.
namespace meridian::http::h2 {

ServerExchange::ServerExchange(ConnectionContext& link, std::int32_t stream_id)
    : link_(link),
      stream_id_(stream_id),
      started_ms_(link.loop.now_ms()),
      fields_(link.heads),
      upload_(link, stream_id),
      download_(link, stream_id) {}

void ServerExchange::set_handler(ExchangeHandler* handler) {
  handler_ = handler;
  if (is_tunnel_ && handler == nullptr) link_.owner.schedule_check_at(link_.loop.now_ms());
  link_.owner.schedule_exchange(*this);
}

// Reports the length of a fully received body even without Content-Length, because many HTTP/1.1 applications
// cannot read chunked bodies.
std::optional<std::uint64_t> ServerExchange::request_length() const {
  if (!has_body_) return std::nullopt;
  return fields_.length() || fields_.has_grpc_type() ? fields_.length() : upload_.complete_size();
}

void ServerExchange::read_body() {
  upload_.request_next_piece();
  // Skip 100 Continue if the client has already started sending the body (RFC 9110 section 10.1.1).
  if (std::exchange(expects_continue_, false) && !upload_.has_received_data()) send_informational(100, {});
  link_.owner.schedule_exchange(*this);
}

void ServerExchange::send_informational(int status, std::string_view block) {
  if (!is_open() || download_.has_begun() || status < 100 || status > 199 || status == 101) return;
  if (status == 100) expects_continue_ = false;
  download_.send_informational(status, block);
  link_.owner.schedule_exchange(*this);
}

void ServerExchange::send_head(const ResponseStart& start) {
  if (!may_send()) return;
  if (download_.has_begun()) return BUG_COUNT();
  download_.begin_response(start, request().method == Method::kHead);
  link_.owner.schedule_exchange(*this);
}

void ServerExchange::send_body(SharedBytes bytes) {
  if (!may_send()) return;
  if (!download_.has_begun()) return BUG_COUNT();
  download_.queue_body(std::move(bytes));
  if (queued_bytes() >= kHighWater) low_water_ = kHighWater / 4;
  link_.owner.schedule_exchange(*this);
}

void ServerExchange::finish(std::string_view trailer_block) {
  if (!may_send()) return;
  if (!download_.has_begun()) {
    BUG_COUNT();
    return abort();
  }
  if (!download_.finish(trailer_block)) return abort();
  link_.owner.schedule_exchange(*this);
}

void ServerExchange::notify_when_drained_to(std::size_t queued) {
  low_water_ = queued;
  link_.owner.schedule_exchange(*this);
}

std::size_t ServerExchange::withdraw_body_bytes(std::size_t bytes) {
  if (!is_open() || !download_.has_begun()) return 0;
  const std::size_t taken = download_.withdraw_body_bytes(bytes);
  notify_when_drained_to(queued_bytes() / 2);
  return taken;
}

void ServerExchange::reset_stream(std::uint32_t error_code) {
  if (is_closed_ || std::exchange(is_reset_, true)) return;
  nghttp2_submit_rst_stream(link_.session.get(), NGHTTP2_FLAG_NONE, stream_id_, error_code);
  link_.owner.schedule_exchange(*this);
}

Exchange::Tunnel ServerExchange::upgrade(const ResponseStart& start) {
  CHECK(!download_.has_begun());
  std::string block;
  if (is_websocket() && translate_upgrade_response(request(), start.blocks, block)) {
    const std::string_view blocks[] = {block};
    send_head({.status = 200, .reason = {}, .blocks = blocks, .is_event_stream = true});
  } else {
    reset_stream(NGHTTP2_CONNECT_ERROR);
  }
  is_tunnel_ = true;
  low_water_.reset();
  return {make_tunnel_stream(*this), {}, {}};
}

}  // namespace meridian::http::h2
