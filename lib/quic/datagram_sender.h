#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "lib/quic/datagram.h"
#include "lib/stats/metrics.h"

namespace meridian::quic {

// Collects the outgoing datagrams of one socket, and sends them in one system call. Consecutive datagrams of
// one size and path go as one message, which the kernel or the network card splits (GSO).
class DatagramSender {
 public:
  // `on_blocked` is called when the socket's buffer is full. The owner then calls flush() once the socket is
  // writable, and no datagram is lost.
  DatagramSender(int fd, stats::ThreadCounters& counters, std::function<void()> on_blocked);

  // Returns room for kMaxDatagramBytes, or nullptr if the socket is blocked and the batch is full.
  std::uint8_t* reserve();
  // Queues the datagram that was written at reserve(). A probe of the path MTU gets a message of its own,
  // because the kernel may refuse it.
  void commit(const Path& path, std::size_t bytes, bool is_mtu_probe = false);
  // Queues a copy of the datagram, or drops it if there is no room.
  void send_copy(const Path& path, std::string_view datagram);
  // Returns false if the socket is blocked.
  bool flush();

 private:
  static constexpr std::size_t kMaxMessages = 64;
  struct Message {
    Path path;
    std::size_t offset = 0;
    std::size_t bytes = 0;
    std::size_t segment_bytes = 0;
    std::size_t segments = 1;
    bool may_grow = false;
  };
  bool is_full() const;
  int send_messages();
  void handle_send_error(int error);

  const int fd_;
  stats::ThreadCounters& counters_;
  const std::function<void()> on_blocked_;
  std::vector<Message> messages_;
  std::size_t used_bytes_ = 0;
  bool has_gso_ = false;
  bool is_blocked_ = false;
  // One message must fit into an IP packet of 64 KiB.
  std::array<std::uint8_t, 45 * kMaxDatagramBytes> buffer_;
};

}  // namespace meridian::quic
