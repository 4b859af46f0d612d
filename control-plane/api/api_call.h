#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "control-plane/api/console_sessions.h"
#include "control-plane/api/problem.h"
#include "lib/base/bytes.h"
#include "lib/http/server.h"

namespace meridian::http {
struct MetricsPage;
}

namespace meridian::control {

// The memory limit for the bodies of all calls together. Shared by the calls, some of which outlive the
// listener.
struct RequestBodyBudget {
  // Larger bodies may take half of the memory, so that a few slow ones leave room for reports and most
  // purges.
  static constexpr std::size_t kLarge = std::size_t{256} * 1024;
  std::size_t max_bytes = 256 * 1024 * 1024;
  std::size_t used = 0;
  std::uint64_t refused = 0;  // calls
};

// One request, and the way to answer it. Shared by the listener, while the exchange lives, and by the class
// that answers. An answer to a client that has gone is dropped. On the listener's loop.
class ApiCall final : public http::ExchangeHandler, public std::enable_shared_from_this<ApiCall> {
 public:
  // Calls `over` when the exchange has ended.
  ApiCall(http::Exchange& exchange, std::shared_ptr<RequestBodyBudget> bodies,
          std::function<void(ApiCall&)> over);
  ~ApiCall();

  // Reads a body of at most `most` bytes, and then calls `ready` once, perhaps inside. With 0 no body is
  // read. Answers a larger body with 413.
  void read_body(std::size_t max_bytes, std::function<void()> ready);

  // Whether the client is still there, and its request.
  bool is_open() const { return exchange_ != nullptr; }
  const http::RequestHead& request() const { return exchange_->request(); }
  const std::string& body() const { return *body_; }
  // The body for work beside the loop, which may outlast the call.
  std::shared_ptr<const std::string> shared_body() const { return body_; }
  // Returns nullptr if the connection is plain.
  const TlsInfo* tls() const { return exchange_->tls(); }
  const SocketAddress& peer() const { return exchange_->peer(); }
  std::string peer_ip() const { return exchange_->peer().ip(); }

  // Adds header fields to the answer, whatever it will be.
  void add_response_headers(std::string_view block) { fields_.append(block); }
  void respond(const ApiResponse& answer);
  void respond(const http::MetricsPage& page);

  // The other kind of answer: lines of JSON, until one side ends them.
  void begin_ndjson_stream();
  void send_line(const SharedBytes& line);
  void end_ndjson_stream();
  // A third kind: `length` bytes in pieces.
  void begin_sized_body(std::uint64_t length, std::string_view content_type);
  void send_body_piece(const SharedBytes& piece);
  void end_sized_body();
  // Closes the connection at once, and drops what waits for the client.
  void abort_connection() {
    if (exchange_ != nullptr) exchange_->abort();
  }
  // Ends an answer of lines, because the program or the caller's session ends. Other answers continue.
  void drain() {
    if (is_lines_) end_ndjson_stream();
  }
  // The session in which a browser has made the call; nothing: the call has a token of its own.
  void set_session(ConsoleSessions::Session session) { session_ = std::move(session); }
  const std::optional<ConsoleSessions::Session>& session() const { return session_; }
  // Bytes that wait for the client.
  std::size_t queued_bytes() const { return exchange_ == nullptr ? 0 : exchange_->queued_bytes(); }
  // Calls `drained` whenever much less waits for the client than before, and `gone` once when the call is
  // over.
  void set_stream_callbacks(std::function<void()> drained, std::function<void()> gone);

  int status() const { return status_; }

 private:
  void on_request_body(std::string_view bytes, bool last, const http::FieldList& trailers) override;
  void on_drained() override;
  void on_closed(bool completed) override;
  // Without a length the answer has no end of its own.
  void send_head(int status, std::string_view content_type, std::string_view fields,
                 std::optional<std::uint64_t> length, std::string_view cache_control = "no-store");
  // Answers without reading the rest of the body.
  void refuse_body(const ApiResponse& why);
  void refuse_too_large();

  http::Exchange* exchange_;
  const std::shared_ptr<RequestBodyBudget> bodies_;
  std::function<void()> ready_;
  const std::function<void(ApiCall&)> on_finished_;
  std::function<void()> drained_;
  std::function<void()> on_stream_closed_;
  std::string fields_;
  std::optional<ConsoleSessions::Session> session_;
  const std::shared_ptr<std::string> body_ = std::make_shared<std::string>();
  std::size_t max_body_bytes_ = 0;
  bool is_lines_ = false;  // the answer is lines, and has not ended
  int status_ = 0;         // 0: not answered
};

}  // namespace meridian::control
