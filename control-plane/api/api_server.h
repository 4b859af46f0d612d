#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>

#include "control-plane/api/api.h"
#include "lib/http/server.h"
#include "lib/net/listener.h"
#include "lib/net/tls.h"

namespace meridian::control {

// The listener of the API: its connections and the calls on them. On one loop.
class ApiServer final : private http::ConnectionHost {
 public:
  struct Limits {
    http::ServerLimits http;
    std::size_t connections = 4096;
    std::size_t connections_per_address = 1024;
    std::size_t bodies = 256 * 1024 * 1024;  // bytes of all that is being read
  };
  ApiServer(EventLoop& loop, ApiDispatcher& api, const Limits& limits);
  ~ApiServer();
  ApiServer(const ApiServer&) = delete;
  ApiServer& operator=(const ApiServer&) = delete;

  // Once. `tls` may be nullptr.
  void listen(ListenSocket socket, std::shared_ptr<TlsServerContext> tls);
  // Takes the connection of a new client.
  void accept(std::unique_ptr<Stream> stream);
  // After listen().
  const SocketAddress& address() const { return socket_->address(); }
  std::size_t connections() const { return connections_.size(); }
  std::uint64_t refused_connections() const { return refused_; }
  std::uint64_t refused_by_address_limit() const { return refused_of_address_; }
  std::uint64_t refused_bodies() const { return bodies_->refused; }
  std::uint64_t bad_requests() const { return bad_requests_; }
  // Connections that were closed at a deadline.
  std::uint64_t timed_out_connections() const { return timed_out_connections_; }

  // Accepts no more connections, and lets running requests finish. Calls `empty` when no connection is left,
  // perhaps inside.
  void drain(std::function<void()> empty);

 private:
  // How long a stream may outlast the session in which it began.
  static constexpr std::int64_t kSessionCheckMs = 1000;

  void end_streams_without_session();
  void on_request(http::Exchange& exchange) override;
  std::string_view on_bad_request(const http::BadRequest& bad, const SocketAddress& peer) override;
  void on_silent_timeout(SilentTimeout) override { ++timed_out_connections_; }
  void on_connection_closed(http::ServerConnection& connection) override;

  struct Connection {
    std::unique_ptr<http::ServerConnection> connection;
    std::string caller;  // the client's address, by which connections are counted
  };

  EventLoop& loop_;
  ApiDispatcher& api_;
  const Limits limits_;
  const std::shared_ptr<RequestBodyBudget> bodies_;
  std::unordered_map<ApiCall*, std::shared_ptr<ApiCall>> calls_;
  std::unordered_map<http::ServerConnection*, Connection> connections_;
  std::unordered_map<std::string, std::size_t> by_address_;  // how many each has
  std::optional<ListenSocket> socket_;
  std::unique_ptr<Listener> listener_;
  std::function<void()> empty_;
  std::uint64_t refused_ = 0;
  std::uint64_t refused_of_address_ = 0;
  std::uint64_t timed_out_connections_ = 0;
  std::uint64_t bad_requests_ = 0;
  Timer session_check_timer_;
};

}  // namespace meridian::control
