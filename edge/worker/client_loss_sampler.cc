#include "edge/worker/client_loss_sampler.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "lib/net/routed_network.h"

namespace meridian::edge {
namespace {

// A FIN counts as one byte, and a socket that was reset keeps its count.
bool has_bytes_in_flight(int socket) {
  int unacked = 0;
  sockaddr_storage peer = {};
  socklen_t size = sizeof peer;
  return ::ioctl(socket, TIOCOUTQ, &unacked) == 0 && unacked > 1 &&
         ::getpeername(socket, reinterpret_cast<sockaddr*>(&peer), &size) == 0;
}

// Sends the FIN that the duplicate has prevented, if the original was closed normally with bytes in flight.
// Returns false otherwise, as after a reset, or if a tunnel has taken the original.
bool finish_close_with_unacked_bytes(int duplicate, int original) {
  if (!has_bytes_in_flight(duplicate)) return false;
  struct stat own = {}, other = {};
  if (::fstat(duplicate, &own) != 0 || (::fstat(original, &other) == 0 && other.st_ino == own.st_ino))
    return false;
  linger reset = {};
  socklen_t size = sizeof reset;
  return ::getsockopt(duplicate, SOL_SOCKET, SO_LINGER, &reset, &size) == 0 && reset.l_onoff == 0 &&
         ::shutdown(duplicate, SHUT_WR) == 0;
}

}  // namespace

void ClientLossTotals::add_observer(const SocketAddress& peer, std::int64_t now_ms) {
  const std::string ip = peer.ip();
  const MutexLock lock(mutex_);
  observers_[ip] = now_ms;
  if (observers_.size() > kMaxObservers)
    observers_.erase(std::ranges::min_element(observers_, {}, [](const auto& each) { return each.second; }));
}

bool ClientLossTotals::should_sample(const SocketAddress& peer) const {
  const std::string ip = peer.ip();
  const MutexLock lock(mutex_);
  return !observers_.empty() && !observers_.contains(ip);
}

void ClientLossTotals::add_sample(const SocketAddress& peer, bool is_lossy,
                                  const std::optional<Arrival>& arrival) {
  const std::size_t family = client_family(peer);
  const MutexLock lock(mutex_);
  ++totals_.sampled[family];
  totals_.lossy[family] += is_lossy ? 1 : 0;
  if (!arrival) return;
  health::NewConnections& sums = totals_.new_connections[{arrival->port, family}];
  ++sums.sampled;
  sums.lossy += is_lossy ? 1 : 0;
  sums.delay_ms += arrival->delay_ms;
}

health::ClientTraffic ClientLossTotals::totals() const {
  const MutexLock lock(mutex_);
  return totals_;
}

ClientLossSampler::~ClientLossSampler() {
  for (Slot& slot : slots_) release(slot);
}

void ClientLossSampler::release(Slot& slot) {
  if (slot.fd >= 0) ::close(slot.fd);
  slot = {};
}

void ClientLossSampler::on_accepted(http::ServerConnection& connection, const Stream& stream,
                                    const void* listener) {
  constexpr std::size_t kMaxListeners = 256;  // reloads replace them
  if (next_admission_ms_.size() > kMaxListeners) next_admission_ms_.clear();
  std::int64_t& next_admission_ms = next_admission_ms_[listener][client_family(stream.peer_address())];
  if (loop_.now_ms() < next_admission_ms) return;
  // A connection that is passed over must not take the turn of the next client.
  next_admission_ms = loop_.now_ms() + kAdmitIntervalMs / 10;
  if (!totals_.should_sample(stream.peer_address())) return;
  // A peer in the edge's own network, such as a load balancer, does not use the uplink.
  if (routed_network_of(stream.local_address()).contains(stream.peer_address())) return;
  next_admission_ms = loop_.now_ms() + kAdmitIntervalMs;
  const auto free = std::ranges::find(slots_, -1, &Slot::fd);
  Slot& slot = free != slots_.end() ? *free : slots_[next_slot_++ % slots_.size()];
  if (slot.arrival) sample(slot);
  release(slot);
  slot = {&connection, ::fcntl(stream.fd(), F_DUPFD_CLOEXEC, 0), stream.peer_address(),
          ClientLossTotals::Arrival{stream.local_address().port(), tcp_accept_delay_ms(stream.fd())},
          loop_.now_ms()};
  slot.original_fd = stream.fd();
  if (!timer_.is_armed()) timer_.arm(kSampleIntervalMs);
}

void ClientLossSampler::on_replaced(const http::ServerConnection& old, http::ServerConnection& chosen) {
  for (Slot& slot : slots_) {
    if (slot.connection == &old) slot.connection = &chosen;
  }
}

void ClientLossSampler::on_closed(const http::ServerConnection& connection) {
  for (Slot& slot : slots_) {
    if (slot.connection != &connection) continue;
    // The loss of the last response shows only after the close.
    if (finish_close_with_unacked_bytes(slot.fd, slot.original_fd)) {
      slot.connection = nullptr;
      slot.closed_ms = loop_.now_ms();
      slot.at_close = tcp_segment_counts(slot.fd);
      slot.rtt_at_close_us = tcp_rtt_us(slot.fd);
      continue;
    }
    sample(slot);
    release(slot);
  }
}

void ClientLossSampler::sample(Slot& slot) {
  const Stream* const stream = slot.connection == nullptr ? nullptr : slot.connection->tcp_stream();
  // A peer with a certificate is probably another edge.
  if (stream != nullptr && stream->tls_info() != nullptr && stream->tls_info()->client_verified)
    return release(slot);
  // A late acknowledgement of the last segment causes a retransmission too, which is no loss.
  const bool has_ended = slot.connection == nullptr && !has_bytes_in_flight(slot.fd);
  const TcpSegmentCounts now = has_ended ? slot.at_close : tcp_segment_counts(slot.fd);
  // Only the client retransmits a request that is lost, so the edge sees a delay instead.
  if (slot.arrival && !now.has_received)
    slot.arrival->delay_ms =
        std::max(slot.arrival->delay_ms, static_cast<std::uint64_t>(loop_.now_ms() - slot.accepted_ms));
  // A post-quantum ClientHello needs two packets. If the first one is lost, the edge has nothing to send.
  const bool has_lost_request = slot.arrival && now.lacks_first_segment;
  if (now.sent <= slot.counted.sent && !has_lost_request) return;
  const std::uint64_t retransmitted = now.retransmitted - slot.counted.retransmitted;
  // The handshake has only small packets, which some paths treat better.
  if (slot.arrival)
    slot.arrival->delay_ms =
        std::max(slot.arrival->delay_ms, (has_ended ? slot.rtt_at_close_us : tcp_rtt_us(slot.fd)) / 1000);
  const bool is_lossy =
      has_lost_request || now.is_blocked_locally || 20 * retransmitted >= now.sent - slot.counted.sent;
  // An observer's first connection is recognized only by its request.
  if (totals_.should_sample(slot.peer)) totals_.add_sample(slot.peer, is_lossy, slot.arrival);
  slot.arrival.reset();
  slot.counted = now;
}

void ClientLossSampler::sample_all() {
  for (Slot& slot : slots_) {
    if (slot.fd < 0) continue;
    timer_.arm(kSampleIntervalMs);
    const bool is_closed = slot.connection == nullptr;
    const std::int64_t age_ms = loop_.now_ms() - (is_closed ? slot.closed_ms : slot.accepted_ms);
    // A loss shows only when the kernel retransmits. Until then, the client would count as served.
    const bool awaits_acks = !is_closed && slot.arrival && age_ms < 2 * kSampleIntervalMs &&
                             has_bytes_in_flight(slot.fd) && tcp_segment_counts(slot.fd).retransmitted == 0;
    if (age_ms < kSampleIntervalMs / 2 || awaits_acks) continue;
    sample(slot);
    if (is_closed) release(slot);
  }
}

}  // namespace meridian::edge
