#include "lib/http/h2/server_exchange.h"

#include <string>

#include "lib/base/check.h"
#include "lib/http/h2/websocket.h"

// The Exchange methods of an HTTP/2 stream, which the handler calls.
namespace meridian::http::h2 {

ServerExchange::ServerExchange(ConnectionContext& context, std::int32_t stream_id)
    : context_(context),
      stream_id_(stream_id),
      started_us_(context.loop.now_us()),
      fields_(context.header_memory),
      request_body_(context, stream_id),
      response_sender_(context, stream_id) {}

void ServerExchange::set_handler(ExchangeHandler* handler) {
  handler_ = handler;
  if (is_tunnel_ && handler == nullptr) context_.owner.schedule_deadline_check(context_.loop.now_ms());
  context_.owner.schedule_exchange(*this);
}

// Reports the length of a fully received body even without Content-Length, because many HTTP/1.1 applications
// cannot read chunked bodies.
std::optional<std::uint64_t> ServerExchange::request_content_length() const {
  if (!has_body_) return std::nullopt;
  return fields_.content_length() || fields_.has_grpc_content_type() ? fields_.content_length()
                                                                     : request_body_.complete_body_size();
}

void ServerExchange::read_body() {
  request_body_.request_next_piece();
  // Skip 100 Continue if the client has already started sending the body (RFC 9110 section 10.1.1).
  if (std::exchange(expects_continue_, false) && !request_body_.has_received_data())
    send_1xx_response(100, {});
  context_.owner.schedule_exchange(*this);
}

void ServerExchange::send_1xx_response(int status, std::string_view block) {
  if (!is_open() || response_sender_.has_begun() || status < 100 || status > 199 || status == 101) return;
  if (status == 100) expects_continue_ = false;
  response_sender_.send_1xx_response(status, block);
  context_.owner.schedule_exchange(*this);
}

void ServerExchange::send_head(const OutgoingResponseHead& start) {
  if (!may_send()) return;
  if (response_sender_.has_begun()) return BUG_COUNT();
  response_sender_.begin_response(start, request().method == Method::kHead);
  context_.owner.schedule_exchange(*this);
}

void ServerExchange::send_body(SharedBytes bytes) {
  if (!may_send()) return;
  if (!response_sender_.has_begun()) return BUG_COUNT();
  response_sender_.queue_body(std::move(bytes));
  if (queued_bytes() >= kHighWater) low_water_ = kHighWater / 4;
  context_.owner.schedule_exchange(*this);
}

void ServerExchange::finish(std::string_view trailer_block) {
  if (!may_send()) return;
  if (!response_sender_.has_begun()) {
    BUG_COUNT();
    return abort();
  }
  if (!response_sender_.finish(trailer_block)) return abort();
  context_.owner.schedule_exchange(*this);
}

void ServerExchange::notify_when_drained_to(std::size_t queued) {
  low_water_ = queued;
  context_.owner.schedule_exchange(*this);
}

std::size_t ServerExchange::withdraw_unsent_body(std::size_t bytes) {
  if (!is_open() || !response_sender_.has_begun()) return 0;
  const std::size_t taken = response_sender_.withdraw_unsent_body(bytes);
  notify_when_drained_to(queued_bytes() / 2);
  return taken;
}

void ServerExchange::reset_stream(std::uint32_t error_code) {
  if (is_closed_ || std::exchange(is_reset_, true)) return;
  nghttp2_submit_rst_stream(context_.session.native_handle(), NGHTTP2_FLAG_NONE, stream_id_, error_code);
  context_.owner.schedule_exchange(*this);
}

Exchange::Tunnel ServerExchange::upgrade(const OutgoingResponseHead& start) {
  CHECK(!response_sender_.has_begun());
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
