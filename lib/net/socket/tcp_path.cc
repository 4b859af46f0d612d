#include "lib/net/socket/tcp_path.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <atomic>

namespace meridian {
namespace {

std::atomic<std::size_t> default_unsent_bytes{0};

// The kernel's tcp_info. That of glibc ends too early, and the two headers conflict.
struct ExtendedTcpInfo {
  std::uint8_t state, ca_state, retransmits;
  char before_mss[13];
  std::uint32_t snd_mss, rcv_mss, unacked;
  char before_retrans[72];
  std::uint32_t total_retrans;
  std::uint64_t pacing_rate, max_pacing_rate, bytes_acked, bytes_received;
  std::uint32_t segs_out, segs_in, notsent_bytes, min_rtt, data_segs_in, data_segs_out;
  char before_out_of_order[64];
  std::uint32_t rcv_ooopack, snd_wnd;

  bool is_blocked_locally() const {
    return state != TCP_CLOSE && notsent_bytes > 1 && unacked == 0 && snd_wnd >= snd_mss;
  }
};
static_assert(sizeof(ExtendedTcpInfo) == 232);

// Returns zeros if `socket` is not a TCP socket.
ExtendedTcpInfo extended_tcp_info(int socket) {
  ExtendedTcpInfo info{};
  socklen_t size = sizeof info;
  if (socket >= 0) ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size);
  return info;
}

}  // namespace

std::uint64_t tcp_rtt_us(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (socket < 0 || ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return 0;
  return info.tcpi_rtt;
}

std::int64_t tcp_min_rtt_us(int socket) {
  const std::uint32_t rtt_us = extended_tcp_info(socket).min_rtt;
  return rtt_us == UINT32_MAX ? 0 : rtt_us;
}

std::uint32_t tcp_accept_delay_ms(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return 0;
  return info.tcpi_rtt / 1000 + info.tcpi_last_ack_recv;
}

TcpSegmentCounts tcp_segment_counts(int socket) {
  const ExtendedTcpInfo info = extended_tcp_info(socket);
  return {info.data_segs_out, info.total_retrans, info.bytes_received != 0,
          info.bytes_received == 0 && info.data_segs_in != 0, info.is_blocked_locally()};
}

std::string describe_lost_packets(int socket) {
  const ExtendedTcpInfo info = extended_tcp_info(socket);
  const bool has_lost = info.retransmits > 0 || info.rcv_ooopack > 0 || info.is_blocked_locally();
  // The text is short, because name servers pass on only 120 bytes of a reason.
  return has_lost ? "lost packets, perhaps in an MTU black hole: " : "";
}

std::uint64_t tcp_bytes_acked(int socket) { return extended_tcp_info(socket).bytes_acked; }
std::uint64_t tcp_bytes_received(int socket) { return extended_tcp_info(socket).bytes_received; }

bool is_tcp_peer_silent(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return false;
  return info.tcpi_retransmits >= 2 || info.tcpi_probes >= 2;
}

// Errors are ignored, since the only effect is that the kernel queues more data.
void limit_unsent_bytes(int socket, std::size_t bytes) {
  const int value = static_cast<int>(bytes);
  ::setsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &value, sizeof value);
}

void set_default_unsent_limit(std::size_t bytes) { default_unsent_bytes = bytes; }

void apply_default_unsent_limit(int socket) {
  if (const std::size_t bytes = default_unsent_bytes; bytes != 0) limit_unsent_bytes(socket, bytes);
}

// Unlike SO_RCVBUF, SO_BUF_LOCK (Linux 5.14) does not cut the buffer down to net.core.rmem_max.
void limit_receive_buffer_growth(int socket) {
  constexpr int kLockReceiveBuffer = 2;  // SOCK_RCVBUF_LOCK
  const std::size_t max_bytes = 8 * default_unsent_bytes;
  int bytes = 0;
  socklen_t size = sizeof bytes;
  if (max_bytes != 0 && ::getsockopt(socket, SOL_SOCKET, SO_RCVBUF, &bytes, &size) == 0 &&
      static_cast<std::size_t>(bytes) >= max_bytes)
    ::setsockopt(socket, SOL_SOCKET, SO_BUF_LOCK, &kLockReceiveBuffer, sizeof kLockReceiveBuffer);
}

}  // namespace meridian
