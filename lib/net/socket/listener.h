#pragma once

#include <functional>
#include <memory>

#include "lib/base/result.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/stream.h"

namespace meridian {

class TlsServerContext;

// A listening socket with SO_REUSEPORT, one per worker. Created before the workers start, and passed to the
// new process on upgrade. Owns the descriptor.
class ListenSocket {
 public:
  // Whether other sockets may already be bound to the port. With SO_REUSEPORT the kernel would spread
  // connections across them, even to other programs of the same user, so kExclusive first checks that the
  // port is unused.
  enum class PortSharing : std::uint8_t { kExclusive, kShared };
  static constexpr int kBacklog = 4096;
  [[nodiscard]] static Result<ListenSocket> open(const SocketAddress& address, int backlog = kBacklog,
                                                 PortSharing port = PortSharing::kExclusive);
  // Fails if another socket already listens on the address.
  [[nodiscard]] static Result<void> check_port_unused(const SocketAddress& address);
  // Takes over a descriptor inherited from the process that this one replaces.
  [[nodiscard]] static Result<ListenSocket> adopt(int fd);
  ListenSocket(ListenSocket&& other) noexcept;
  ListenSocket& operator=(ListenSocket&& other) noexcept;
  ~ListenSocket();
  int fd() const { return fd_; }
  // The bound address, including a port chosen by the kernel.
  const SocketAddress& address() const { return address_; }

 private:
  ListenSocket(int fd, SocketAddress address) : fd_(fd), address_(address) {}
  int fd_ = -1;
  SocketAddress address_;
};

// Reserves file descriptors so that a listener's clients cannot use them all. Called on the listener's loop.
class FdExhaustionPolicy {
 public:
  // Returns the lowest reserved descriptor number; see lib/net/socket/descriptors.h.
  virtual int first_reserved_fd() const = 0;
  // Called after each accept. Returns true to leave further clients in the kernel's queue for a moment.
  virtual bool should_delay_accepts() = 0;
  // Closes expendable connections to free low-numbered descriptors. Called when a new client gets a
  // descriptor number of first_reserved_fd() or above. The listener then moves the client to the lowest free
  // number, and accepts it even if that number is still reserved.
  virtual void close_expendable_connections() = 0;
  // Called when a client was rejected because no descriptor was available.
  virtual void on_client_rejected() = 0;

 protected:
  ~FdExhaustionPolicy() = default;
};

// Accepts connections on one loop and passes them to a callback as streams (TLS streams if there is a TLS
// context). When descriptors run out, it counts the error and pauses instead of spinning. Destroying it stops
// accepting; the socket stays open.
class Listener {
 public:
  using OnStream = std::function<void(std::unique_ptr<Stream>)>;
  // `tls` is nullptr for plain TCP. Each accepted connection uses its current certificate, so reloads take
  // effect at once. `reserve` must outlive the listener. If `reserve` is nullptr, clients may use all
  // descriptors.
  Listener(EventLoop& loop, const ListenSocket& socket, std::shared_ptr<TlsServerContext> tls,
           OnStream on_stream, FdExhaustionPolicy* reserve = nullptr);
  // Receives each accepted, non-blocking descriptor. Returns false if no stream could be created. The
  // callback may destroy the listener only if it returns true.
  using OnSocket = std::function<bool(int fd, const SocketAddress& peer)>;
  Listener(EventLoop& loop, const ListenSocket& socket, OnSocket on_socket, FdExhaustionPolicy* reserve);
  ~Listener();
  std::uint64_t accept_error_count() const;
  // Lets the accepts of one loop iteration double, up to this number, while connections stay queued.
  void set_max_batch(int accepts);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace meridian
