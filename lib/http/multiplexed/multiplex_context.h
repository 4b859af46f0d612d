#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "lib/http/multiplexed/receive_window.h"
#include "lib/http/multiplexed/request_head_builder.h"
#include "lib/http/multiplexed/stream_limits.h"

namespace meridian::http {

class StreamExchange;

// State shared by all exchanges of one HTTP/2 or HTTP/3 client connection. It outlives the exchanges.
struct MultiplexContext {
  class Owner {
   public:
    // Schedules the exchange to run, because it has work or has submitted a frame.
    virtual void schedule_exchange(StreamExchange& exchange) = 0;
    // Requests a call of StreamExchange::check_deadlines() at `deadline_ms`.
    virtual void schedule_deadline_check(std::int64_t deadline_ms) = 0;

   protected:
    ~Owner() = default;
  };

  // If a handler is waiting for request body data, this grows the connection's window beyond the buffered
  // bytes. Otherwise unread bodies of requests that wait for an origin could block all other uploads.
  void grow_window_for_waiting_readers() {
    if (waiting_body_readers > 0)
      window.grow_to(window.buffered_bytes() + stream_limits.initial_stream_window());
  }
  // Tells the host of a rejected request or connection, and returns the error page for it.
  std::string_view report_bad_message(BadMessageReason bad, const SocketAddress& peer) {
    return host.on_bad_request({bad_message_status(bad), reason_token(bad)}, peer);
  }

  EventLoop& loop;
  ServerConnectionOwner& host;
  Owner& owner;
  const ServerLimits limits;
  const StreamLimits stream_limits;
  ReceiveWindow window{stream_limits.initial_connection_window(), stream_limits.upload_window_bytes};
  HeaderMemoryBudget header_memory = {};
  std::unique_ptr<ConnectionData> data = {};
  std::size_t waiting_body_readers = 0;  // number of handlers waiting for request body data
  std::uint64_t received_bytes = 0;  // bytes received but not yet reported by collect_received_byte_count()
  std::uint64_t body_bytes = 0;      // total response body bytes put into DATA frames
};

}  // namespace meridian::http
