#include "lib/quic/datagram_sender.h"

#include <netinet/udp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace meridian::quic {
namespace {

constexpr std::size_t kMaxGsoSegments = 64;

struct SendSlot {
  iovec part;
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(in6_pktinfo)) + CMSG_SPACE(sizeof(std::uint16_t))];
};

template <class T>
void append_control_message(msghdr& message, int level, int type, const T& value) {
  auto* const control =
      reinterpret_cast<cmsghdr*>(static_cast<char*>(message.msg_control) + message.msg_controllen);
  control->cmsg_level = level;
  control->cmsg_type = type;
  control->cmsg_len = CMSG_LEN(sizeof value);
  std::memcpy(CMSG_DATA(control), &value, sizeof value);
  message.msg_controllen += CMSG_SPACE(sizeof value);
}

// A wildcard socket must answer from the address that the client has used.
void set_source_address(msghdr& message, const SocketAddress& local) {
  if (local.family() == AF_INET) {
    const in_pktinfo source{0, reinterpret_cast<const sockaddr_in*>(local.as_sockaddr())->sin_addr, {}};
    append_control_message(message, IPPROTO_IP, IP_PKTINFO, source);
  } else {
    const in6_pktinfo source{reinterpret_cast<const sockaddr_in6*>(local.as_sockaddr())->sin6_addr, 0};
    append_control_message(message, IPPROTO_IPV6, IPV6_PKTINFO, source);
  }
}

}  // namespace

DatagramSender::DatagramSender(int fd, stats::ThreadCounters& counters, std::function<void()> on_blocked)
    : fd_(fd), counters_(counters), on_blocked_(std::move(on_blocked)) {
  int value = 0;
  socklen_t size = sizeof value;
  has_gso_ = ::getsockopt(fd, IPPROTO_UDP, UDP_SEGMENT, &value, &size) == 0;
}

bool DatagramSender::is_full() const {
  return used_bytes_ + kMaxDatagramBytes > buffer_.size() || messages_.size() >= kMaxMessages;
}

std::uint8_t* DatagramSender::reserve() {
  if (is_full() && (is_blocked_ || !flush())) return nullptr;
  return &buffer_[used_bytes_];
}

void DatagramSender::commit(const Path& path, std::size_t bytes, bool is_mtu_probe) {
  Message* const last = messages_.empty() ? nullptr : &messages_.back();
  if (last != nullptr && last->may_grow && bytes <= last->segment_bytes && last->path == path) {
    last->bytes += bytes;
    // Only the last segment may be shorter.
    last->may_grow = ++last->segments < kMaxGsoSegments && bytes == last->segment_bytes;
  } else {
    messages_.push_back({path, used_bytes_, bytes, bytes, 1, has_gso_ && !is_mtu_probe});
  }
  used_bytes_ += bytes;
}

void DatagramSender::send_copy(const Path& path, std::string_view datagram) {
  std::uint8_t* const to = datagram.empty() || datagram.size() > kMaxDatagramBytes ? nullptr : reserve();
  if (to == nullptr) return;
  std::memcpy(to, datagram.data(), datagram.size());
  commit(path, datagram.size());
}

bool DatagramSender::flush() {
  while (!messages_.empty()) {
    if (const int sent = send_messages(); sent > 0) {
      const auto end = messages_.begin() + sent;
      for (auto each = messages_.begin(); each != end; ++each)
        counters_.add_n(stats::kQuicDatagrams, each->segments, stats::QuicDirection::kSent);
      messages_.erase(messages_.begin(), end);
    } else if (errno == EAGAIN) {
      is_blocked_ = true;
      on_blocked_();
      return false;
    } else if (errno != EINTR) {
      handle_send_error(errno);
    }
  }
  used_bytes_ = 0;
  is_blocked_ = false;
  return true;
}

int DatagramSender::send_messages() {
  std::array<mmsghdr, kMaxMessages> headers;
  std::array<SendSlot, kMaxMessages> slots;
  const std::size_t count = std::min(messages_.size(), kMaxMessages);
  for (std::size_t i = 0; i < count; ++i) {
    const Message& message = messages_[i];
    const SocketAddress& remote = message.path.remote;
    slots[i] = {{&buffer_[message.offset], message.bytes}, {}};
    msghdr& header = headers[i].msg_hdr;
    header = {const_cast<sockaddr*>(remote.as_sockaddr()),
              remote.sockaddr_size(),
              &slots[i].part,
              1,
              slots[i].control,
              0,
              0};
    set_source_address(header, message.path.local);
    if (message.segments > 1)
      append_control_message(header, IPPROTO_UDP, UDP_SEGMENT,
                             static_cast<std::uint16_t>(message.segment_bytes));
  }
  return ::sendmmsg(fd_, headers.data(), static_cast<unsigned>(count), 0);
}

// Handles the failure of the first message. QUIC treats a dropped datagram as lost.
void DatagramSender::handle_send_error(int error) {
  const Message failed = messages_.front();
  auto next = messages_.erase(messages_.begin());
  if (failed.segments == 1 || (error != EIO && error != EINVAL && error != EMSGSIZE)) {
    if (error != EMSGSIZE) counters_.add(stats::kQuicEvents, stats::QuicEvent::kSendError);
    return;
  }
  // EIO means that the device cannot compute checksums. The other errors may concern only this path.
  if (error == EIO) has_gso_ = false;
  counters_.add(stats::kQuicEvents, stats::QuicEvent::kGsoFallback);
  for (std::size_t at = 0; at < failed.bytes; at += failed.segment_bytes) {
    const std::size_t bytes = std::min(failed.segment_bytes, failed.bytes - at);
    next = messages_.insert(next, {failed.path, failed.offset + at, bytes, bytes, 1, false}) + 1;
  }
}

}  // namespace meridian::quic
