#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "lib/http/h2/connection_context.h"
#include "lib/http/h2/request_body_buffer.h"
#include "lib/http/h2/request_head_builder.h"
#include "lib/http/h2/response_sender.h"

namespace meridian::http::h2 {

// The Exchange of one HTTP/2 stream. Frames and handler calls only change its state and schedule it. Only
// run_next_action() calls the handler, never from inside nghttp2. Owned by its connection.
class ServerExchange final : public Exchange {
 public:
  ServerExchange(ConnectionContext& context, std::int32_t stream_id);
  ServerExchange(const ServerExchange&) = delete;
  ServerExchange& operator=(const ServerExchange&) = delete;

  // Implementation of Exchange.
  const RequestHead& request() const override { return fields_.head(); }
  void set_handler(ExchangeHandler* handler) override;
  EventLoop& loop() override { return context_.loop; }
  const SocketAddress& peer_address() const override { return context_.stream->peer_address(); }
  const SocketAddress& local_address() const override { return context_.stream->local_address(); }
  const TlsInfo* tls() const override { return context_.stream->tls_info(); }
  bool is_client_secure() const override { return context_.stream->is_tls_terminated() || tls() != nullptr; }
  std::unique_ptr<ConnectionData>& connection_data() override { return context_.data; }
  bool has_request_body() const override { return has_body_; }
  std::optional<std::uint64_t> request_content_length() const override;
  void read_body() override;
  void set_body_timeout(std::int64_t ms) override { request_body_.set_body_timeout(ms); }
  void send_1xx_response(int status, std::string_view block) override;
  void send_head(const OutgoingResponseHead& start) override;
  void send_body(SharedBytes bytes) override;
  void finish(std::string_view trailer_block) override;
  std::size_t queued_bytes() const override { return response_sender_.queued_bytes(); }
  void notify_when_drained_to(std::size_t queued) override;
  std::size_t withdraw_unsent_body(std::size_t bytes) override;
  void abort() override { reset_stream(NGHTTP2_INTERNAL_ERROR); }
  void truncate_response() override { abort(); }
  void close_after_response() override {}
  Tunnel upgrade(const OutgoingResponseHead& start) override;
  std::uint64_t bytes_sent() const override { return response_sender_.sent_frame_bytes(); }
  std::uint64_t body_bytes_sent() const override { return response_sender_.body_bytes(); }
  std::uint64_t collect_received_byte_count() override { return std::exchange(context_.received_bytes, 0); }
  std::int64_t started_us() const override { return started_us_; }

  // Session event handlers. on_field() returns false if it reset the stream.
  bool on_field(std::string_view name, std::string_view value);
  void on_data(std::string_view bytes);
  void on_frame(const nghttp2_frame& frame);
  void on_frame_sent(const nghttp2_frame& frame);
  void on_priority(Priority priority);
  // Handles the closing of the stream. `is_clean` is true if both sides ended it normally.
  void on_closed(bool is_clean);

  // Performs the next pending action. Returns true if there may be more to do; a callback may then have
  // destroyed the connection.
  bool run_next_action();
  // Checks the stream's deadlines. Returns false if the request headers timed out, which is a connection
  // error.
  [[nodiscard]] bool check_deadlines();
  // Returns true once the stream has closed and no request data is left to deliver. The connection then calls
  // notify_closed().
  bool is_finished() const;
  void notify_closed();

  // Returns true if the handler's complete response was sent.
  bool has_sent_full_response() const { return response_sender_.is_fully_sent() && !is_refused_; }
  // For an exchange that has ended without its full response: returns true if it was rejected, or was reset
  // before the client could expect a response. Only such streams let a client evade the limit on concurrent
  // streams (CVE-2023-44487).
  bool has_ended_early() const;
  bool is_websocket() const { return fields_.is_websocket(); }
  const RequestBodyBuffer& request_body() const { return request_body_; }
  const ResponseSender& response_sender() const { return response_sender_; }

  // Bookkeeping owned by the connection: position in its exchange list, and whether the exchange is
  // scheduled.
  std::size_t index = 0;
  bool is_scheduled = false;

 private:
  enum class Phase : std::uint8_t { kFields, kNew, kRunning };
  bool is_open() const { return !is_closed_ && !is_reset_ && !refusal_; }
  bool may_send() const { return is_open() && !response_sender_.is_finished(); }
  void reset_stream(std::uint32_t error_code);
  void reject_request(std::optional<BadMessageReason> bad);
  void send_error_response();
  void send_grpc_error(BadMessageReason bad);
  bool is_body_presence_unknown() const;
  std::int64_t body_presence_deadline_ms() const;
  bool wait_for_body_presence();
  void dispatch_request();
  void check_request_body_timeouts();

  ConnectionContext& context_;
  const std::int32_t stream_id_;
  const std::int64_t started_us_;
  RequestHeadBuilder fields_;
  RequestBodyBuffer request_body_;
  ResponseSender response_sender_;
  ExchangeHandler* handler_ = nullptr;
  // Why the request was rejected; set only until the error response is sent.
  std::optional<BadMessageReason> refusal_;

  // Priority from a PRIORITY_UPDATE that arrived before the request was dispatched.
  std::optional<Priority> priority_;
  // on_drained() is called once at most this many bytes are queued; nullopt if no call is pending.
  std::optional<std::size_t> low_water_;
  // Stall duration to pass to on_stalled(); set while that callback is pending.
  std::optional<std::int64_t> stalled_ms_;
  std::int64_t stop_ms_ = 0;  // when to reset a stream that is still uploading after its response; 0 if none
  Phase phase_ = Phase::kFields;
  bool has_body_ = false;
  bool expects_continue_ = false;
  bool is_tunnel_ = false;
  bool is_refused_ = false;
  bool is_reset_ = false;  // true if the server reset the stream
  bool is_closed_ = false;
  bool is_clean_ = false;
};

}  // namespace meridian::http::h2
