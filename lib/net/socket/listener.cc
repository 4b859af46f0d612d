#include "lib/net/socket/listener.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "lib/net/loop/destruction_guard.h"
#include "lib/net/socket/tcp_stream.h"
#include "lib/net/tls/tls_stream.h"

namespace meridian {
namespace {

// Initial accepts per loop iteration, so that a connection flood does not starve established connections.
constexpr int kAcceptsPerIteration = 64;
// Connections on reserved descriptors displace each other, so they must be read before more arrive.
constexpr int kMaxReservedAccepts = 32;
constexpr std::int64_t kPauseMs = 100;
constexpr std::int64_t kDelayMs = 2;

int open_reserve() { return ::open("/dev/null", O_RDONLY | O_CLOEXEC); }

// Returns true if the accept(2) error affects only one connection, so the next accept may succeed. After
// other errors, usually a lack of descriptors or memory, retrying at once would spin.
bool is_per_connection_error(int error) {
  switch (error) {
    case EINTR:
    case ECONNABORTED:
    case EPROTO:
    case EPERM:
    case ENETDOWN:
    case ENETUNREACH:
    case EHOSTDOWN:
    case EHOSTUNREACH:
    case ENOPROTOOPT:
    case ENONET:
    case EOPNOTSUPP:
      return true;
    default:
      return false;
  }
}

}  // namespace

class Listener::Impl final : private FdHandler {
 public:
  Impl(EventLoop& loop, const ListenSocket& socket, OnSocket on_socket, FdExhaustionPolicy* reserve)
      : fd_(socket.fd()),
        on_socket_(std::make_shared<OnSocket>(std::move(on_socket))),
        descriptor_reserve_(reserve),
        reserve_fd_(open_reserve()),
        watch_(loop, socket.fd(), *this),
        resume_(loop, [this] { watch_.set_interest(true, false); }) {
    watch_.set_interest(true, false);
  }
  ~Impl() {
    if (reserve_fd_ >= 0) ::close(reserve_fd_);
  }

  std::uint64_t errors() const { return errors_; }
  void set_max_batch(int accepts) { max_batch_ = std::max(accepts, kAcceptsPerIteration); }

 private:
  void on_fd_ready(bool, bool) override {
    const DestructionGuard::Scope scope(destruction_guard_);
    bool has_more = true;
    reserved_accepts_ = 0;
    for (int i = 0; has_more && i < batch_ && reserved_accepts_ < kMaxReservedAccepts; ++i) {
      has_more = accept_one();
      if (!scope.alive()) return;
      if (has_more && descriptor_reserve_ != nullptr && descriptor_reserve_->should_delay_accepts())
        return pause(kDelayMs);
    }
    batch_ = std::clamp(has_more ? batch_ * 2 : batch_ / 2, kAcceptsPerIteration, max_batch_);
  }

  void pause(std::int64_t duration_ms) {
    watch_.set_interest(false, false);
    resume_.arm(duration_ms);
  }

  // Accepts one connection. Returns false if no more can be accepted now.
  bool accept_one() {
    sockaddr_storage storage;
    socklen_t size = sizeof storage;
    auto* raw = reinterpret_cast<sockaddr*>(&storage);
    int fd = ::accept4(fd_, raw, &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
      if (descriptor_reserve_ != nullptr && fd >= descriptor_reserve_->first_reserved_fd()) {
        ++reserved_accepts_;
        fd = move_below(fd);
      }
      if (fd >= 0) deliver_socket(fd, SocketAddress::from_sockaddr(raw, size));
      return true;
    }
    if (errno == EAGAIN || errno == EWOULDBLOCK) return false;
    if (is_per_connection_error(errno)) return true;
    ++errors_;
    if (descriptor_reserve_ != nullptr) descriptor_reserve_->on_client_rejected();
    shed_one();
    pause(kPauseMs);
    return false;
  }

  // Closes expendable connections, then moves the client's `fd` to the lowest free descriptor number. Returns
  // the new descriptor, or closes the connection and returns -1 if none is free. Descriptor numbers serve as
  // an estimate of how many are open, because the kernel always assigns the lowest free one.
  int move_below(int fd) {
    descriptor_reserve_->close_expendable_connections();
    const int moved = ::fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (moved < 0) descriptor_reserve_->on_client_rejected();
    ::close(fd);
    return moved;
  }

  // Holds a reference to the callback during the call, because the callback may destroy this listener.
  void deliver_socket(int fd, const SocketAddress& peer) {
    const std::shared_ptr<OnSocket> on_socket = on_socket_;
    if (!(*on_socket)(fd, peer)) ++errors_;
  }

  // Temporarily frees the spare descriptor to accept one client and close its connection, so that the client
  // fails fast instead of hanging.
  void shed_one() {
    if (reserve_fd_ < 0) return;
    ::close(reserve_fd_);
    const int fd = ::accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC);
    if (fd >= 0) ::close(fd);
    reserve_fd_ = open_reserve();
  }

  const int fd_;
  std::shared_ptr<OnSocket> on_socket_;
  FdExhaustionPolicy* const descriptor_reserve_;
  int reserve_fd_;
  std::uint64_t errors_ = 0;
  int batch_ = kAcceptsPerIteration;
  int reserved_accepts_ = 0;  // in this loop iteration
  int max_batch_ = kAcceptsPerIteration;
  DestructionGuard destruction_guard_;
  FdWatch watch_;
  Timer resume_;
};

Listener::Listener(EventLoop& loop, const ListenSocket& socket, std::shared_ptr<TlsServerContext> tls,
                   OnStream on_stream, FdExhaustionPolicy* reserve)
    : Listener(
          loop, socket,
          [&loop, tls = std::move(tls), on_stream = std::move(on_stream)](int fd, const SocketAddress& peer) {
            std::unique_ptr<Stream> stream = tls == nullptr ? make_tcp_stream(loop, fd, peer)
                                                            : make_tls_server_stream(loop, fd, peer, tls);
            if (stream == nullptr) return false;
            on_stream(std::move(stream));
            return true;
          },
          reserve) {}

Listener::Listener(EventLoop& loop, const ListenSocket& socket, OnSocket on_socket,
                   FdExhaustionPolicy* reserve)
    : impl_(std::make_unique<Impl>(loop, socket, std::move(on_socket), reserve)) {}

Listener::~Listener() = default;

std::uint64_t Listener::accept_error_count() const { return impl_->errors(); }

void Listener::set_max_batch(int accepts) { impl_->set_max_batch(accepts); }

}  // namespace meridian
