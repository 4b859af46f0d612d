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
  struct Dependencies {
    const PublishedZone& zone;
    ResponseRateLimiter& limit;
    stats::ThreadCounters& counters;
  };
  [[nodiscard]] static Result<std::unique_ptr<UdpWorker>> open(const SocketAddress& address,
                                                               const Dependencies& deps);
  ~UdpWorker();  // ends the thread
  UdpWorker(const UdpWorker&) = delete;
  UdpWorker& operator=(const UdpWorker&) = delete;

  void start();
  const SocketAddress& address() const { return address_; }  // with the port that the kernel chose
  // How many queries the kernel has dropped because they came faster than they were read. Any thread.
  std::uint64_t dropped_queries() const;
  // Whether the thread has worked, or looked for queries in vain, since this was last asked. The thread looks
  // at least once a second. Any thread.
  bool has_made_progress() { return has_made_progress_.exchange(false, std::memory_order_relaxed); }

 private:
  struct DatagramBatch;
  UdpWorker(int fd, const SocketAddress& address, const Dependencies& deps);
  void run();
  unsigned answer_batch(DatagramBatch& messages, unsigned count);
  void send_responses(DatagramBatch& messages, unsigned count);

  const int fd_;
  const SocketAddress address_;
  stats::ThreadCounters& counters_;
  DnsResponder responder_;
  std::atomic<bool> is_ending_{false};
  std::atomic<bool> has_made_progress_{false};
  std::thread thread_;
};

}  // namespace meridian::name_server
