#include "lib/quic/datagram_receiver.h"

#include <netinet/udp.h>
#include <sys/socket.h>

#include <array>
#include <cstring>
#include <memory>

namespace meridian::quic {
namespace {

constexpr int kMessagesPerCall = 32;
constexpr int kMaxReceiveCalls = 8;

struct ReceiveSlot {
  sockaddr_in6 remote;
  iovec part;
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(in6_pktinfo)) + CMSG_SPACE(sizeof(int))];
  char bytes[65536];
};

// The slots stay uninitialized, so only the pages that datagrams have reached take memory.
struct ReceiveBuffers {
  ReceiveBuffers() {
    for (std::size_t i = 0; i < slots.size(); ++i) reset(i);
  }
  void reset(std::size_t i) {
    ReceiveSlot& slot = slots[i];
    slot.part = {slot.bytes, sizeof slot.bytes};
    messages[i].msg_hdr = {&slot.remote, sizeof slot.remote,  &slot.part, 1,
                           slot.control, sizeof slot.control, 0};
  }
  std::array<mmsghdr, kMessagesPerCall> messages;
  std::array<ReceiveSlot, kMessagesPerCall> slots;
};

template <class T>
T control_value(const cmsghdr* control) {
  T value;
  std::memcpy(&value, CMSG_DATA(control), sizeof value);
  return value;
}

// Replaces the IP address in `local` by the message's destination. Returns the size of the segments that GRO
// has joined, or 0.
std::size_t read_control_messages(msghdr& message, SocketAddress& local) {
  std::size_t segment_bytes = 0;
  for (cmsghdr* each = CMSG_FIRSTHDR(&message); each != nullptr; each = CMSG_NXTHDR(&message, each)) {
    if (each->cmsg_level == IPPROTO_UDP && each->cmsg_type == UDP_GRO) {
      segment_bytes = static_cast<std::size_t>(control_value<int>(each));
    } else if (each->cmsg_level == IPPROTO_IP && each->cmsg_type == IP_PKTINFO) {
      const sockaddr_in v4{AF_INET, htons(local.port()), control_value<in_pktinfo>(each).ipi_addr, {}};
      local = SocketAddress::from_sockaddr(reinterpret_cast<const sockaddr*>(&v4), sizeof v4);
    } else if (each->cmsg_level == IPPROTO_IPV6 && each->cmsg_type == IPV6_PKTINFO) {
      const sockaddr_in6 v6{AF_INET6, htons(local.port()), 0, control_value<in6_pktinfo>(each).ipi6_addr, 0};
      local = SocketAddress::from_sockaddr(reinterpret_cast<const sockaddr*>(&v6), sizeof v6);
    }
  }
  return segment_bytes;
}

}  // namespace

void receive_datagrams(int fd, const SocketAddress& address,
                       const std::function<void(const Path&, std::string_view)>& on_datagram) {
  thread_local const auto buffers = std::make_unique<ReceiveBuffers>();
  int count = kMessagesPerCall;
  for (int call = 0; call < kMaxReceiveCalls && count == kMessagesPerCall; ++call) {
    count = ::recvmmsg(fd, buffers->messages.data(), kMessagesPerCall, 0, nullptr);
    for (std::size_t i = 0; static_cast<int>(i) < count; ++i) {
      msghdr& message = buffers->messages[i].msg_hdr;
      Path path{address,
                SocketAddress::from_sockaddr(static_cast<sockaddr*>(message.msg_name), message.msg_namelen)};
      const std::string_view bytes(buffers->slots[i].bytes, buffers->messages[i].msg_len);
      const std::size_t segment_bytes = read_control_messages(message, path.local);
      const std::size_t step = segment_bytes != 0 ? segment_bytes : bytes.size();
      for (std::size_t at = 0; at < bytes.size(); at += step) on_datagram(path, bytes.substr(at, step));
      buffers->reset(i);
    }
  }
}

}  // namespace meridian::quic
