#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

#include "edge/limits/shed_level.h"
#include "lib/http/endpoints/server.h"
#include "lib/net/loop/event_loop.h"

namespace meridian::edge {

// Handles the connections that a worker accepts when only its reserve of file descriptors is left. Health
// checks, purges and light sites are answered; other requests get 503. A connection closes after one request
// or a few seconds. The worker owns the connections. Runs on the worker's event loop.
class ReservedConnections final : public http::ServerConnectionOwner {
 public:
  // `pressure` is the worker's current load-shedding level. on_request() raises it temporarily, so that
  // requests on these connections get 503.
  ReservedConnections(EventLoop& loop, http::ServerConnectionOwner& worker, limits::ShedLevel& pressure)
      : loop_(loop),
        worker_(worker),
        pressure_(pressure),
        timer_(loop, [this] { drain_expired_connections(); }) {}

  // Registers a connection and returns its ID, which is never 0.
  std::uint64_t add(http::ServerConnection& connection);
  void replace(std::uint64_t id, http::ServerConnection& by) { entries_.at(id).connection = &by; }
  void remove(std::uint64_t id) { entries_.erase(id); }
  void clear() { entries_.clear(); }
  std::size_t size() const { return entries_.size(); }
  // Returns the oldest connection. Requires size() > 0.
  http::ServerConnection& oldest() const { return *entries_.begin()->second.connection; }

 private:
  struct Entry {
    http::ServerConnection* connection;
    std::int64_t since_ms;
  };
  void drain_expired_connections();
  // Implementation of http::ServerConnectionOwner.
  void on_request(http::Exchange& exchange) override;
  std::string_view on_bad_request(const http::BadRequest& bad, const SocketAddress& peer) override {
    return worker_.on_bad_request(bad, peer);
  }
  void on_timeout_without_response(TimeoutKind timeout) override {
    worker_.on_timeout_without_response(timeout);
  }
  bool is_overloaded() override { return true; }
  void on_connection_closed(http::ServerConnection& connection) override {
    worker_.on_connection_closed(connection);
  }

  EventLoop& loop_;
  http::ServerConnectionOwner& worker_;
  limits::ShedLevel& pressure_;
  std::map<std::uint64_t, Entry> entries_;
  std::uint64_t last_id_ = 0;
  std::uint64_t last_drained_ = 0;
  Timer timer_;
};

}  // namespace meridian::edge
