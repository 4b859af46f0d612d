#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

#include "edge/limits/pressure.h"
#include "lib/http/server.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Hosts the connections that a worker accepts while it has no descriptors for further clients. Health checks
// and purges get their answers here, and all other requests 503. A connection ends after its request, or
// after a few seconds. The worker owns the connections. On its loop.
class SideLane final : public http::ConnectionHost {
 public:
  // `pressure`: the one that applies to the worker's requests.
  SideLane(EventLoop& loop, http::ConnectionHost& worker, limits::Pressure& pressure)
      : loop_(loop), worker_(worker), pressure_(pressure), timer_(loop, [this] { end_old(); }) {}

  // Returns the connection's number in the lane, which is never 0.
  std::uint64_t add(http::ServerConnection& connection);
  void replace(std::uint64_t number, http::ServerConnection& by) { entries_.at(number).connection = &by; }
  void remove(std::uint64_t number) { entries_.erase(number); }
  void clear() { entries_.clear(); }
  std::size_t size() const { return entries_.size(); }
  // The lane is not empty.
  http::ServerConnection& oldest() const { return *entries_.begin()->second.connection; }

 private:
  struct Entry {
    http::ServerConnection* connection;
    std::int64_t since_ms;
  };
  void end_old();
  // http::ConnectionHost
  void on_request(http::Exchange& exchange) override;
  std::string_view on_bad_request(const http::BadRequest& bad, const SocketAddress& peer) override {
    return worker_.on_bad_request(bad, peer);
  }
  void on_silent_timeout(SilentTimeout timeout) override { worker_.on_silent_timeout(timeout); }
  bool is_overloaded() override { return true; }
  void on_connection_closed(http::ServerConnection& connection) override {
    worker_.on_connection_closed(connection);
  }

  EventLoop& loop_;
  http::ConnectionHost& worker_;
  limits::Pressure& pressure_;
  std::map<std::uint64_t, Entry> entries_;
  std::uint64_t last_number_ = 0;
  std::uint64_t last_drained_ = 0;
  Timer timer_;
};

}  // namespace meridian::edge
