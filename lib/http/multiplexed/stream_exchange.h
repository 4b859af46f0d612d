#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "lib/http/multiplexed/multiplex_context.h"
#include "lib/http/multiplexed/request_body_buffer.h"
#include "lib/http/multiplexed/request_head_builder.h"
#include "lib/http/multiplexed/response_buffer.h"

namespace meridian::http {

// The Exchange of one HTTP/2 or HTTP/3 stream. A subclass for each protocol supplies the framing and the
// addresses. Frames and handler calls only change the state and schedule the exchange. Only run_next_action()
// calls the handler, never from inside a protocol library. The connection owns the exchange.
class StreamExchange : public Exchange, protected StreamFraming {
 public:
  explicit StreamExchange(MultiplexContext& context);
  virtual ~StreamExchange() = default;
  StreamExchange(const StreamExchange&) = delete;
  StreamExchange& operator=(const StreamExchange&) = delete;

  // Implementation of Exchange.
  const RequestHead& request() const final { return fields_.head(); }
  void set_handler(ExchangeHandler* handler) final;
  EventLoop& loop() final { return context_.loop; }
  std::unique_ptr<ConnectionData>& connection_data() final { return context_.data; }
  bool has_request_body() const final { return has_body_; }
  std::optional<std::uint64_t> request_content_length() const final;
  void read_body() final;
  void set_body_timeout(std::int64_t ms) final { request_body_.set_body_timeout(ms); }
  void send_1xx_response(int status, std::string_view block) final;
  void send_head(const OutgoingResponseHead& start) final;
  void send_body(SharedBytes bytes) final;
  void finish(std::string_view trailer_block) final;
  std::size_t queued_bytes() const final { return response_.queued_bytes(); }
  void notify_when_drained_to(std::size_t queued) final;
  std::size_t withdraw_unsent_body(std::size_t bytes) final;
  void abort() final { reset_stream(StreamError::kInternal); }
  void truncate_response() final { abort(); }
  void close_after_response() final {}
  Tunnel upgrade(const OutgoingResponseHead& start) final;
  std::uint64_t bytes_sent() const final { return response_.sent_frame_bytes(); }
  std::uint64_t body_bytes_sent() const final { return response_.body_bytes(); }
  std::uint64_t collect_received_byte_count() final { return std::exchange(context_.received_bytes, 0); }
  std::int64_t started_us() const final { return started_us_; }

  // Session event handlers. on_field() returns false if it reset the stream.
  bool on_field(std::string_view name, std::string_view value);
  void on_data(std::string_view bytes);
  // Handles the end of a HEADERS or DATA frame, or of the request.
  void on_frame_end(Version version, bool ends_stream);
  void on_sent(std::size_t frame_bytes, bool ends_stream);
  // Handles the closing of the stream. `is_clean` is true if both sides ended it normally.
  void on_closed(bool is_clean);

  // Performs the next pending action. Returns true if there may be more to do; a callback may then have
  // destroyed the connection.
  bool run_next_action();
  // Checks the stream's deadlines. Returns false if the request headers timed out.
  [[nodiscard]] bool check_deadlines();
  // Returns true once the stream has closed and no request data is left to deliver. The connection then calls
  // notify_closed().
  bool is_finished() const;
  void notify_closed();
  void reset_stream(StreamError error);

  // Returns true if the handler's complete response was sent.
  bool has_sent_full_response() const { return response_.is_fully_sent() && !is_refused_; }
  // For an exchange that has ended without its full response: returns true if it was rejected, or was reset
  // before the client could expect a response. Only such streams let a client evade the limit on concurrent
  // streams (CVE-2023-44487).
  bool has_ended_early() const;
  bool is_websocket() const { return fields_.is_websocket(); }
  // Returns the value of the Content-Length header.
  std::optional<std::uint64_t> declared_body_bytes() const { return fields_.content_length(); }
  const RequestBodyBuffer& request_body() const { return request_body_; }
  const ResponseBuffer& response() const { return response_; }

  // Bookkeeping owned by the connection: position in its exchange list, and whether the exchange is
  // scheduled.
  std::size_t index = 0;
  bool is_scheduled = false;

 protected:
  ResponseBuffer& response_buffer() { return response_; }
  bool has_priority_header() const { return fields_.has_priority_header(); }
  // Is called, possibly more than once, while the client still uploads after the complete response. Unless
  // the subclass calls discard_upload_until(), the stream is reset a second after the response.
  virtual void on_upload_unwanted() {}
  // Lets the client send more, after `bytes` were dropped, and moves the reset to `reset_ms`.
  void discard_upload_until(std::int64_t reset_ms, std::size_t bytes);

 private:
  enum class Phase : std::uint8_t { kFields, kNew, kRunning };
  bool is_open() const { return !is_closed_ && !is_reset_ && !refusal_; }
  bool may_send() const { return is_open() && !response_.is_finished(); }
  void reject_request(std::optional<BadMessageReason> bad);
  void send_error_response();
  void send_grpc_error(BadMessageReason bad);
  bool is_body_presence_unknown() const;
  std::int64_t body_presence_deadline_ms() const;
  bool wait_for_body_presence();
  void dispatch_request();
  void check_request_body_timeouts();

  MultiplexContext& context_;
  const std::int64_t started_us_;
  RequestHeadBuilder fields_;
  RequestBodyBuffer request_body_;
  ResponseBuffer response_;
  ExchangeHandler* handler_ = nullptr;
  // Why the request was rejected; set only until the error response is sent.
  std::optional<BadMessageReason> refusal_;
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

}  // namespace meridian::http
