#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "lib/http/h2/receive_window.h"
#include "lib/http/h2/request_fields.h"
#include "lib/http/h2/server.h"
#include "lib/http/h2/session.h"

namespace meridian::http::h2 {

class ServerExchange;

// The state that the exchanges of one client's connection share. Outlives them.
struct ConnectionContext {
  class Owner {
   public:
    // The exchange has something to do, or has submitted a frame.
    virtual void schedule_exchange(ServerExchange& exchange) = 0;
    // ServerExchange::check() is due then.
    virtual void schedule_check_at(std::int64_t deadline_ms) = 0;

   protected:
    ~Owner() = default;
  };

  // The window that a request's body begins with, and its largest. The first windows of all streams should
  // fit into the connection's.
  std::size_t initial_upload_window() const {
    return std::clamp(h2_limits.upload_window_bytes / h2_limits.streams, std::size_t{64} << 10U,
                      std::size_t{256} << 10U);
  }
  std::size_t max_upload_window() const { return h2_limits.upload_window_bytes / 2; }
  // Bodies that wait for an origin must leave room for one that the origin is reading, or no request could
  // finish.
  void update_connection_window() {
    if (readers > 0) window.grow_to(window.buffered_bytes() + initial_upload_window());
    window.submit_window_update(session.get(), 0);
  }
  void report_bad_message(BadMessage bad) { static_cast<void>(error_page_for(bad)); }
  std::string_view error_page_for(BadMessage bad) {
    return host.on_bad_request({status_of(bad), token_of(bad)}, stream->peer());
  }

  EventLoop& loop;
  ConnectionHost& host;
  Owner& owner;
  const ServerLimits limits;
  const Limits h2_limits;
  std::unique_ptr<Stream> stream;
  Session session;
  ReceiveWindow window;
  HeaderMemoryBudget heads = {};
  std::unique_ptr<ConnectionData> data = {};
  std::size_t readers = 0;           // handlers that wait for bytes of a request's body
  std::uint64_t received_bytes = 0;  // not yet reported by take_bytes_received()
  std::uint64_t body_bytes = 0;      // of all responses, in frames
};

}  // namespace meridian::http::h2
