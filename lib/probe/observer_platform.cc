#include "lib/probe/observer_platform.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "lib/net/system_error.h"
#include "lib/probe/neighbour_message.h"

namespace meridian::probe {
namespace {

// Maximum datagrams read per loop iteration, across all senders.
constexpr int kMaxAtOnce = 64;

Result<SocketAddress> bind_to(int fd, const SocketAddress& address) {
  sockaddr_in6 bound{};
  socklen_t size = sizeof bound;
  const bool is_bound = fd >= 0 && ::bind(fd, address.as_sockaddr(), address.sockaddr_size()) == 0 &&
                        ::getsockname(fd, reinterpret_cast<sockaddr*>(&bound), &size) == 0;
  if (is_bound) return SocketAddress::from_sockaddr(reinterpret_cast<const sockaddr*>(&bound), size);
  const int error = errno;
  return bind_failure("cannot listen for neighbours at " + address.to_string() + " by UDP", address.port(),
                      error);
}

class UdpGossipSocket final : public GossipSocket, FdHandler {
 public:
  UdpGossipSocket(EventLoop& loop, int fd, const SocketAddress& address, Receiver receiver)
      : fd_(fd),
        address_(address),
        receiver_(std::move(receiver)),
        watch_(std::make_unique<FdWatch>(loop, fd, static_cast<FdHandler&>(*this))) {
    watch_->set_interest(true, false);
  }
  ~UdpGossipSocket() override {
    watch_.reset();
    ::close(fd_);
  }
  const SocketAddress& address() const override { return address_; }
  void send(std::string_view datagram, const SocketAddress& to) override {
    ::sendto(fd_, datagram.data(), datagram.size(), 0, to.as_sockaddr(), to.sockaddr_size());
  }

 private:
  void on_fd_ready(bool, bool) override {
    std::array<char, GossipMessageCipher::kMaxFragmentedBytes> buffer;
    for (int i = 0; i < kMaxAtOnce; ++i) {
      sockaddr_in6 from{};
      socklen_t size = sizeof from;
      const ssize_t got =
          ::recvfrom(fd_, buffer.data(), buffer.size(), 0, reinterpret_cast<sockaddr*>(&from), &size);
      if (got < 0 && errno != ECONNREFUSED && errno != EINTR) return;
      if (got > 0)
        receiver_({buffer.data(), static_cast<std::size_t>(got)},
                  SocketAddress::from_sockaddr(reinterpret_cast<const sockaddr*>(&from), size));
    }
  }

  const int fd_;
  const SocketAddress address_;
  const Receiver receiver_;
  std::unique_ptr<FdWatch> watch_;
};

}  // namespace

Result<std::unique_ptr<GossipSocket>> open_udp_gossip_socket(EventLoop& loop, const SocketAddress& address,
                                                             GossipSocket::Receiver receiver) {
  const int fd = ::socket(address.family(), SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const Result<SocketAddress> bound = bind_to(fd, address);
  if (bound) return std::make_unique<UdpGossipSocket>(loop, fd, *bound, std::move(receiver));
  if (fd >= 0) ::close(fd);
  return Failure(bound.error());
}

}  // namespace meridian::probe
