#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "lib/net/event_loop.h"
#include "lib/net/stream.h"

namespace meridian {

// Takes the PROXY header off a connection that has just been accepted, and leaves what follows in the socket.
// On one loop. Destroying it closes the connection, unless that was handed on.
class ProxyHeaderReader final : private FdHandler {
 public:
  // Gets the descriptor and the client's address, or -1 if the connection has ended. May destroy the reader.
  using Done = std::function<void(ProxyHeaderReader& reader, int fd, const SocketAddress& client)>;
  // Takes `fd`. `watcher` outlives the reader. `done` is never called inside the constructor.
  ProxyHeaderReader(EventLoop& loop, int fd, const SocketAddress& balancer, std::int64_t timeout_ms,
                    RejectionListener& watcher, Done done);
  ~ProxyHeaderReader();
  ProxyHeaderReader(const ProxyHeaderReader&) = delete;
  ProxyHeaderReader& operator=(const ProxyHeaderReader&) = delete;

 private:
  void on_fd_ready(bool readable, bool writable) override;
  void reject_connection(std::string_view reason);
  void finish(int fd, SocketAddress client);

  EventLoop& loop_;
  int fd_;
  const SocketAddress balancer_;
  RejectionListener& watcher_;
  Done done_;
  std::string partial_header_;  // the beginning of a header that comes in pieces
  std::optional<FdWatch> watch_;
  Timer timer_;
};

}  // namespace meridian
