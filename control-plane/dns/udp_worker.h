#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <thread>

#include "control-plane/dns/responder.h"
#include "lib/net/address.h"

namespace meridian::name_server {

// A UDP socket of its own that answers on a thread of its own. Several share one address, and the kernel
// divides the clients between them.
class UdpWorker {
 public:
  struct Parts {
    const PublishedZone& zone;
    RateLimit& limit;
    stats::Sheet& sheet;
  };
  [[nodiscard]] static Result<std::unique_ptr<UdpWorker>> open(const SocketAddress& address,
                                                               const Parts& parts);
  ~UdpWorker();  // ends the thread
  UdpWorker(const UdpWorker&) = delete;
  UdpWorker& operator=(const UdpWorker&) = delete;

  void start();
  const SocketAddress& address() const { return address_; }  // with the port that the kernel chose
  // How many queries the kernel has dropped because they came faster than they were read. Any thread.
  std::uint64_t dropped() const;
  // Whether the thread has worked, or looked for queries in vain, since this was last asked. The thread looks
  // at least once a second. Any thread.
  bool has_turned() { return has_turned_.exchange(false, std::memory_order_relaxed); }

 private:
  struct Messages;
  UdpWorker(int fd, const SocketAddress& address, const Parts& parts);
  void run();
  unsigned answer(Messages& messages, unsigned count);
  void send(Messages& messages, unsigned count);

  const int fd_;
  const SocketAddress address_;
  stats::Sheet& sheet_;
  Responder responder_;
  std::atomic<bool> is_ending_{false};
  std::atomic<bool> has_turned_{false};
  std::thread thread_;
};

}  // namespace meridian::name_server
