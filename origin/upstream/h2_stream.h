#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/http/h2/name_values.h"
#include "lib/http/h2/receive_window.h"
#include "lib/net/event_loop.h"
#include "lib/net/lifeline.h"
#include "origin/upstream/carrier.h"
#include "origin/upstream/h2_inbox.h"

namespace meridian::upstream {

class H2Connection;

// One exchange on a connection of HTTP/2. The stream holds a place on the connection until its response has
// come or failed; destroying it earlier resets it.
//
// The connection only records events here. The stream tells its user later in the same turn, outside nghttp2,
// so the user may destroy anything. While the user pauses, the stream's window stays shut, and the connection
// goes on for the other streams.
class H2Stream final : public ExchangeTransport {
 public:
  explicit H2Stream(H2Connection& connection);
  ~H2Stream() override;
  H2Stream(const H2Stream&) = delete;
  H2Stream& operator=(const H2Stream&) = delete;

  void begin(const Exchange& exchange) override;
  void send_more() override;
  void pause() override;
  void resume() override;

  // --- for the connection; these call no user
  std::int32_t id() const { return id_; }  // 0: not begun
  void on_head_sent() { is_sent_ = true; }
  OutgoingRequest::BodyPiece next_body_piece(std::size_t max_bytes);
  const std::string& request_trailers() const { return exchange_.request->trailer_block(); }
  void on_field(std::string_view name, std::string_view value);
  void on_fields_end(bool is_last);
  void on_data(std::string_view bytes);
  void on_data_end();
  // Detaches the stream from its connection. The user gets the data received so far, and then the failure.
  void fail(Error error, ExchangeFailure::Processing work = ExchangeFailure::Processing::kUnknown);

 private:
  std::size_t build_header_list(std::string& timeout, http::h2::HeaderNvList& to);
  void detach_from_connection();
  void dispatch_events();
  void deliver_head(const H2ResponseBuffer::Head& from);
  void update_timeout();
  void on_deadline();

  EventLoop& loop_;
  H2Connection* connection_;  // nullptr: the stream has left it
  const std::int64_t call_idle_ms_;
  std::int32_t id_ = 0;
  Exchange exchange_;
  H2ResponseBuffer response_;
  http::h2::ReceiveWindow window_;
  std::optional<ExchangeFailure> failure_;
  bool is_sent_ = false;    // the origin may have the head of the request
  bool has_moved_ = false;  // more of the request was sent, and the user does not know yet
  bool is_paused_ = false;
  bool is_event_stream_ = false;
  Timer deadline_;
  DeferredCall deferred_dispatch_;
  DestructionGuard life_;
};

}  // namespace meridian::upstream
