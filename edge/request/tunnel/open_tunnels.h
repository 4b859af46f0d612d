#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <unordered_map>

#include "edge/request/tunnel/tunnel.h"
#include "lib/stats/metrics.h"

namespace meridian::edge {

// The open tunnels of one event loop. Each tunnel counts towards the open connections unless it is an HTTP/2
// stream. Used on that loop only.
class OpenTunnels {
 public:
  struct Entry {
    std::unique_ptr<Tunnel> tunnel;
    std::uint32_t site_id = 0;  // see RequestState::sheddable_site_id()
    bool has_socket = false;
    std::int64_t opened_us = 0;
  };

  // `connections` counts the open connections of all workers, including tunnels. `ended` is called when a
  // tunnel has ended.
  OpenTunnels(EventLoop& loop, stats::ThreadCounters& counters, std::atomic<std::uint64_t>& connections,
              std::function<void()> ended);
  OpenTunnels(const OpenTunnels&) = delete;
  OpenTunnels& operator=(const OpenTunnels&) = delete;

  // Starts a tunnel. `from_client` and `to_client` are bytes that have already been received and must be
  // forwarded first.
  void add(std::uint32_t site_id, std::int64_t idle_timeout_ms, std::unique_ptr<Stream> client,
           SharedBytes from_client, std::unique_ptr<Stream> origin, SharedBytes to_client);
  bool empty() const { return tunnels_.empty(); }
  const std::unordered_map<Tunnel*, Entry>& entries() const { return tunnels_; }
  void abort_all();
  // Destroys all tunnels. Call only when the event loop has stopped.
  void clear() { tunnels_.clear(); }

 private:
  EventLoop& loop_;
  stats::ThreadCounters& counters_;
  std::atomic<std::uint64_t>& connections_;
  std::function<void()> on_ended_;
  std::unordered_map<Tunnel*, Entry> tunnels_;
};

}  // namespace meridian::edge
