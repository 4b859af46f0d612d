#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "lib/http/h2/receive_window.h"
#include "lib/http/h2/request_head_builder.h"
#include "lib/http/h2/server.h"
#include "lib/http/h2/session.h"

namespace meridian::http::h2 {

class ServerExchange;

// State shared by all exchanges of one HTTP/2 client connection. Outlives the exchanges.
struct ConnectionContext {
  class Owner {
   public:
    // Schedules the exchange to run, because it has work or has submitted a frame.
    virtual void schedule_exchange(ServerExchange& exchange) = 0;
    // Requests a call of ServerExchange::check_deadlines() at `deadline_ms`.
    virtual void schedule_deadline_check(std::int64_t deadline_ms) = 0;

   protected:
    ~Owner() = default;
  };

  // initial_upload_window() returns the initial flow-control window of one stream's request body. It is sized
  // so that the windows of all streams together fit into the connection's window. max_upload_window() returns
  // the largest size to which a stream's window may grow.
  std::size_t initial_upload_window() const {
    return std::clamp(h2_limits.upload_window_bytes / h2_limits.streams, std::size_t{64} << 10U,
                      std::size_t{256} << 10U);
  }
  std::size_t max_upload_window() const { return h2_limits.upload_window_bytes / 2; }
  // Submits a connection-level WINDOW_UPDATE if needed. If a handler is waiting for request body data, first
  // grows the window beyond the bytes already buffered. Otherwise unread bodies of requests that wait for an
  // origin could fill the window and block all other uploads.
  void update_connection_window() {
    if (waiting_body_readers > 0) window.grow_to(window.buffered_bytes() + initial_upload_window());
    window.submit_window_update(session.native_handle(), 0);
  }
  void report_bad_message(BadMessageReason bad) { static_cast<void>(error_page_for(bad)); }
  std::string_view error_page_for(BadMessageReason bad) {
    return host.on_bad_request({bad_message_status(bad), reason_token(bad)}, stream->peer_address());
  }

  EventLoop& loop;
  ServerConnectionOwner& host;
  Owner& owner;
  const ServerLimits limits;
  const Http2Limits h2_limits;
  std::unique_ptr<Stream> stream;
  Session session;
  ReceiveWindow window;
  HeaderMemoryBudget header_memory = {};
  std::unique_ptr<ConnectionData> data = {};
  std::size_t waiting_body_readers = 0;  // number of handlers waiting for request body data
  std::uint64_t received_bytes = 0;  // bytes received but not yet reported by collect_received_byte_count()
  std::uint64_t body_bytes = 0;      // total response body bytes put into DATA frames
};

}  // namespace meridian::http::h2
