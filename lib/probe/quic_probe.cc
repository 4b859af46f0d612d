#include "lib/probe/quic_probe.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "lib/probe/quic_discovery.h"

namespace meridian::probe {

QuicProbe::QuicProbe(EventLoop& loop, Resolver& resolver, const std::string& host, std::uint16_t port,
                     std::int64_t timeout_ms, std::function<void(const Outcome&)> done)
    : loop_(loop),
      timeout_ms_(timeout_ms),
      nonce_(loop.random().next_u64()),
      retry_(loop, [this] { send_datagram(); }),
      report_(loop, [this, done = std::move(done)] { done(outcome_); }),
      lookup_(resolver.resolve(
          host, port, [this](const Result<std::vector<SocketAddress>>& found) { connect_socket(found); })) {}

QuicProbe::~QuicProbe() { close_socket(); }

// A connected socket receives only the server's datagrams, and reports ICMP errors.
void QuicProbe::connect_socket(const Result<std::vector<SocketAddress>>& found) {
  if (!found) return finish(QuicReachability::kNotProbed, found.error().context);
  int error = EDESTADDRREQ;
  for (const SocketAddress& address : *found) {
    fd_ = ::socket(address.family(), SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd_ >= 0 && ::connect(fd_, address.as_sockaddr(), address.sockaddr_size()) == 0) {
      watch_.emplace(loop_, fd_, static_cast<FdHandler&>(*this)).set_interest(true, false);
      return send_datagram();
    }
    error = errno;
    close_socket();
  }
  finish(QuicReachability::kNotProbed, std::strerror(error));
}

void QuicProbe::send_datagram() {
  if (attempts_++ == kAttempts) return finish(QuicReachability::kUnreachable, "no answer");
  const std::string datagram = make_quic_probe(nonce_);
  // A failed send counts as a lost datagram.
  static_cast<void>(::send(fd_, datagram.data(), datagram.size(), 0));
  retry_.arm(timeout_ms_ / kAttempts);
}

void QuicProbe::on_fd_ready(bool, bool) {
  char datagram[kQuicProbeBytes];
  const ssize_t size = ::recv(fd_, datagram, sizeof datagram, 0);
  if (size < 0) {
    if (errno != EAGAIN && errno != EINTR) finish(QuicReachability::kUnreachable, std::strerror(errno));
  } else if (offers_quic_v1({datagram, static_cast<std::size_t>(size)}, nonce_)) {
    finish(QuicReachability::kAnswering, "");
  }
}

void QuicProbe::finish(QuicReachability reachability, std::string error) {
  retry_.cancel();
  close_socket();
  outcome_ = {reachability, std::move(error)};
  report_.schedule();
}

void QuicProbe::close_socket() {
  watch_.reset();
  if (fd_ >= 0) ::close(std::exchange(fd_, -1));
}

}  // namespace meridian::probe
