#pragma once

#include <memory>
#include <vector>

#include "edge/listen/listeners.h"
#include "lib/http/h3/server.h"

namespace meridian::edge {

http::StreamLimits to_stream_limits(const config::EdgeConfig& config);

// One worker's HTTP/3 servers, one for each listener. Unlike a TCP listener, a server must remain until its
// last connection has ended, because they share a socket. It then refuses new clients until the other
// workers' connections have ended too, because the kernel steers datagrams to its socket while the port is
// open.
class Http3Servers final : private http::h3::H3Server::Acceptor {
 public:
  class Owner {
   public:
    // Returns false, and records the refusal, if the edge has too many connections.
    virtual bool admits_connection() = 0;
    virtual void add_quic_connection(std::unique_ptr<http::ServerConnection> connection,
                                     const http::h3::H3Server& server, const SocketAddress& client,
                                     std::uint32_t rtt_us) = 0;
    virtual void drain_connections_of(const http::h3::H3Server& server) = 0;
    virtual void finish_drain_if_idle() = 0;

   protected:
    ~Owner() = default;
  };

  Http3Servers(EventLoop& loop, Owner& owner, http::ServerConnectionOwner& host,
               ConnectionRejectionListener& rejections, stats::ThreadCounters& counters);

  // Serves the listeners that have HTTP/3, as number `worker` of `workers`, and drains all other servers.
  [[nodiscard]] Result<void> configure(const std::vector<BoundListener>& listeners, std::size_t worker,
                                       std::size_t workers, const config::EdgeConfig& config,
                                       const http::ServerLimits& limits);
  // Without a successor, new clients are refused. With one, they are served for another second, because their
  // first packet may have arrived before it took over. Later ones arrive only if it does not serve HTTP/3.
  void begin_drain(bool has_successor);
  bool is_idle() const;
  void clear() { entries_.clear(); }

 private:
  // The last two refuse new clients. Only a retired server closes its port before the process ends.
  enum class State : std::uint8_t { kServing, kSuperseded, kStopping, kRetired };
  struct Entry {
    const QuicSocketGroup* sockets = nullptr;
    std::unique_ptr<http::h3::H3Server> server;
    State state = State::kServing;
    bool is_user = false;  // true while `sockets` counts this worker as a user
  };

  Result<Entry*> find_or_create(const BoundListener::Http3& listener, std::size_t worker);
  State state_of(const http::h3::H3Server& server) const;
  void remove_retired_servers();
  // Implementation of Acceptor.
  bool admits_connection(const http::h3::H3Server& server) override;
  void on_connection(const http::h3::H3Server& server, std::unique_ptr<http::ServerConnection> connection,
                     const SocketAddress& client, std::uint32_t rtt_us) override;
  void on_server_empty() override { cleanup_.schedule(); }

  EventLoop& loop_;
  Owner& owner_;
  http::ServerConnectionOwner& host_;
  ConnectionRejectionListener& rejections_;
  stats::ThreadCounters& counters_;
  DeferredCall cleanup_;
  Timer cleanup_retry_;
  std::vector<Entry> entries_;
  std::int64_t drain_began_ms_ = 0;
};

}  // namespace meridian::edge
