#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "lib/base/result.h"
#include "lib/net/address.h"
#include "lib/net/loop/event_loop.h"

namespace meridian::probe {

// A bound UDP socket for the messages between neighbours. Runs on one loop.
class GossipSocket {
 public:
  // Must not destroy the socket.
  using Receiver = std::function<void(std::string_view datagram, const SocketAddress& from)>;
  virtual ~GossipSocket() = default;
  // Returns the bound address, including a port chosen by the kernel.
  virtual const SocketAddress& address() const = 0;
  // Ignores errors, because UDP is lossy anyway.
  virtual void send(std::string_view datagram, const SocketAddress& to) = 0;
};

[[nodiscard]] Result<std::unique_ptr<GossipSocket>> open_udp_gossip_socket(EventLoop& loop,
                                                                           const SocketAddress& address,
                                                                           GossipSocket::Receiver receiver);

// The system services that an observer needs besides those of its event loop. A simulation replaces them.
struct ObserverPlatform {
  std::function<decltype(open_udp_gossip_socket)> open_socket = open_udp_gossip_socket;
  EventLoop* probe_loop = nullptr;  // see ObserverThread::Dependencies::loop
};

}  // namespace meridian::probe
