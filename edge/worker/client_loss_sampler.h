#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "lib/base/mutex.h"
#include "lib/health/client_evidence.h"
#include "lib/http/endpoints/server.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/socket/tcp_path.h"

namespace meridian::edge {

// Returns the index into wire::ByFamily for either end of a connection.
inline std::size_t client_family(const SocketAddress& address) {
  return extract_embedded_ipv4(address).family() == AF_INET6 ? 1 : 0;
}

// The samples of all workers. Leaves out the fleet's observers: their connections suffer from a fault at
// either end, so they cannot tell where it is. Thread-safe.
class ClientLossTotals {
 public:
  void add_observer(const SocketAddress& peer, std::int64_t now_ms) EXCLUDES(mutex_);
  // Returns false for an observer, and for everybody while nobody observes this edge.
  bool should_sample(const SocketAddress& peer) const EXCLUDES(mutex_);
  struct Arrival {
    std::uint16_t port = 0;
    std::uint64_t delay_ms = 0;  // see health::NewConnections
  };
  // `arrival` is set for the first sample of a connection.
  void add_sample(const SocketAddress& peer, bool is_lossy, const std::optional<Arrival>& arrival)
      EXCLUDES(mutex_);
  health::ClientTraffic totals() const EXCLUDES(mutex_);

 private:
  static constexpr std::size_t kMaxObservers = 256;

  // Guards both members. Held for one lookup by each probe and each sample.
  mutable Mutex mutex_;
  std::map<std::string, std::int64_t> observers_
      GUARDED_BY(mutex_);  // the time of the last probe, by address
  health::ClientTraffic totals_ GUARDED_BY(mutex_);
};

// Reads the kernel's retransmission counters for a few of a worker's client connections, once a second and
// when they close. Requests are not involved.
class ClientLossSampler {
 public:
  ClientLossSampler(EventLoop& loop, ClientLossTotals& totals)
      : loop_(loop), totals_(totals), timer_(loop, [this] { sample_all(); }) {}
  ~ClientLossSampler();
  ClientLossSampler(const ClientLossSampler&) = delete;
  ClientLossSampler& operator=(const ClientLossSampler&) = delete;

  void on_probe(const SocketAddress& peer) { totals_.add_observer(peer, loop_.now_ms()); }
  // `stream` belongs to `connection`. `listener` only tells the listeners apart.
  void on_accepted(http::ServerConnection& connection, const Stream& stream, const void* listener);
  void on_replaced(const http::ServerConnection& old, http::ServerConnection& chosen);
  // Call before any accepted connection is destroyed.
  void on_closed(const http::ServerConnection& connection);

 private:
  static constexpr std::int64_t kAdmitIntervalMs = 250, kSampleIntervalMs = 1000;
  struct Slot {
    http::ServerConnection* connection = nullptr;
    int fd = -1;  // a duplicate, because the connection closes its own before on_closed()
    SocketAddress peer = {};
    std::optional<ClientLossTotals::Arrival> arrival = {};  // until the first sample
    std::int64_t accepted_ms = 0;
    TcpSegmentCounts counted = {};
    int original_fd = -1;
    std::int64_t closed_ms = 0;  // if `fd` has outlived the connection
    TcpSegmentCounts at_close = {};
    std::uint64_t rtt_at_close_us = 0;
  };
  void sample(Slot& slot);
  static void release(Slot& slot);
  void sample_all();

  EventLoop& loop_;
  ClientLossTotals& totals_;
  std::array<Slot, 16> slots_ = {};
  std::size_t next_slot_ = 0;
  // Each listener and family has its own turns, because a busy one would make the others look idle.
  std::map<const void*, wire::ByFamily<std::int64_t>> next_admission_ms_;
  Timer timer_;
};

}  // namespace meridian::edge
