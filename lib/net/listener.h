#pragma once

#include <functional>
#include <memory>

#include "lib/base/result.h"
#include "lib/net/event_loop.h"
#include "lib/net/stream.h"

namespace meridian {

class TlsServerContext;

// A listening socket, made before workers start (and handed over to a new process on upgrade). SO_REUSEPORT,
// one for each worker. Owns the descriptor.
class ListenSocket {
 public:
  // Whether another socket may already use the port. The kernel then distributes connections between them,
  // even to other programs of this user. A program that starts can therefore check whether the port is in
  // use.
  enum class PortSharing : std::uint8_t { kFree, kShared };
  static constexpr int kBacklog = 4096;
  [[nodiscard]] static Result<ListenSocket> open(const SocketAddress& address, int backlog = kBacklog,
                                                 PortSharing port = PortSharing::kFree);
  // Fails if another socket already listens on the address.
  [[nodiscard]] static Result<void> check_port_unused(const SocketAddress& address);
  // Takes over a descriptor inherited from the process that this one replaces.
  [[nodiscard]] static Result<ListenSocket> adopt(int fd);
  ListenSocket(ListenSocket&& other) noexcept;
  ListenSocket& operator=(ListenSocket&& other) noexcept;
  ~ListenSocket();
  int fd() const { return fd_; }
  const SocketAddress& address() const { return address_; }  // with the port that the kernel chose

 private:
  ListenSocket(int fd, SocketAddress address) : fd_(fd), address_(address) {}
  int fd_ = -1;
  SocketAddress address_;
};

// Keeps descriptors free for others than the clients of a listener. Called on its loop.
class DescriptorReserve {
 public:
  // Descriptors from this number on are the reserve; see lib/net/descriptors.h.
  virtual int first_reserved_fd() const = 0;
  // Closes connections that can be spared. The client then gets the lowest free number, which may be a
  // reserved one.
  virtual void free_descriptors() = 0;
  // A client was turned away, as there is no descriptor for it.
  virtual void on_client_rejected() = 0;

 protected:
  ~DescriptorReserve() = default;
};

// Accepts on one loop and hands out streams. With a TLS context the stream is TLS. When descriptors run out
// it pauses for a while instead of spinning, and counts. Destroying it stops accepting; the socket stays
// open.
class Listener {
 public:
  using OnStream = std::function<void(std::unique_ptr<Stream>)>;
  // `tls` may be nullptr; it is asked for at each accept, so that a reload of certificates takes effect at
  // once.
  // `keeper` outlives it; nullptr: clients may have all descriptors.
  Listener(EventLoop& loop, const ListenSocket& socket, std::shared_ptr<TlsServerContext> tls,
           OnStream on_stream, DescriptorReserve* reserve = nullptr);
  // Hands out the descriptors themselves, which are connected and do not block. False: no stream could be
  // made, and the listener still exists.
  using OnSocket = std::function<bool(int fd, const SocketAddress& peer)>;
  Listener(EventLoop& loop, const ListenSocket& socket, OnSocket on_socket, DescriptorReserve* reserve);
  ~Listener();
  std::uint64_t accept_errors() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace meridian
