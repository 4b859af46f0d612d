#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "lib/http/h2/client_socket.h"
#include "lib/http/h2/connection_context.h"
#include "lib/http/h2/frame_dispatcher.h"
#include "lib/http/h2/server_exchange.h"
#include "lib/http/multiplexed/exchange_list.h"
#include "lib/http/multiplexed/goaway_schedule.h"
#include "lib/net/loop/destruction_guard.h"

namespace meridian::http::h2 {

// The server side of an HTTP/2 connection. Owned by its ServerConnectionOwner and used on one event loop.
//
// All work happens in run_state_machine(). Only the event loop calls it: on stream readiness, on a deadline,
// or through the deferred callback `soon_`. It repeats two steps: the exchanges with pending work call their
// handlers, and then all resulting frames are written together.
//
// The ServerConnectionOwner may destroy the connection in any callback.
class H2ServerConnection final : public ServerConnection,
                                 private StreamHandler,
                                 private ConnectionContext::Owner,
                                 private FrameDispatcher::Owner {
 public:
  // Creates the connection. `early` holds bytes that were already read from the stream.
  H2ServerConnection(EventLoop& loop, std::unique_ptr<Stream> stream, const ServerLimits& limits,
                     const StreamLimits& stream_limits, ServerConnectionOwner& host, std::string_view early);
  ~H2ServerConnection() override;
  H2ServerConnection(const H2ServerConnection&) = delete;
  H2ServerConnection& operator=(const H2ServerConnection&) = delete;

  // Implementation of ServerConnection.
  void drain() override;
  void announce_shutdown(std::int64_t left_ms) override;
  std::size_t buffered_body_bytes() const override;
  Stream* tcp_stream() override { return context_.stream.get(); }
  bool is_idle() const override { return exchanges_.empty() && context_.session.pending_output_bytes() == 0; }
  std::optional<std::int64_t> idle_since_ms() const override {
    return is_idle() ? std::optional(idle_since_ms_) : std::nullopt;
  }
  std::uint64_t collect_received_byte_count() override { return std::exchange(context_.received_bytes, 0); }

 private:
  // Implementation of StreamHandler.
  void on_readable() override;
  void on_writable() override;
  // Implementation of ConnectionContext::Owner.
  void schedule_exchange(StreamExchange& exchange) override;
  void schedule_deadline_check(std::int64_t deadline_ms) override;
  // Implementation of FrameDispatcher::Owner.
  H2ServerExchange& open_exchange(std::int32_t stream_id) override;
  void on_ping_answered() override;

  void on_timer();
  void run_state_machine();
  bool send_frames();
  void update_stream_limit();
  void close_or_update_poll_events();
  void advance_graceful_shutdown();
  void abort_all_exchanges();

  FrameDispatcher frames_;
  ConnectionContext context_;
  ClientSocket socket_;
  ExchangeList exchanges_;
  Timer timer_;
  DeferredCall soon_;
  DestructionGuard destruction_guard_;
  std::int64_t wake_ms_ = 0;  // time at which `timer_` fires
  std::int64_t idle_since_ms_;
  std::uint64_t requests_ = 0;
  GoawaySchedule goaway_;
  // True while a reduced stream limit is advertised because the server is overloaded.
  bool has_reduced_limit_ = false;
  bool is_draining_ = false;
  // True once the HTTP/2 session has ended; no more frames are parsed or generated.
  bool is_finished_ = false;
};

}  // namespace meridian::http::h2
