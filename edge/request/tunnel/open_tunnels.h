#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <unordered_map>

#include "edge/request/tunnel/tunnel.h"
#include "lib/stats/metrics.h"

namespace meridian::edge {

// The tunnels of one loop, which count as connections unless they are streams. Belongs to that loop.
class OpenTunnels {
 public:
  // `connections`: open now, in all workers, tunnels included. `ended` is called when a tunnel has ended.
  OpenTunnels(EventLoop& loop, stats::ThreadCounters& counters, std::atomic<std::uint64_t>& connections,
              std::function<void()> ended);
  OpenTunnels(const OpenTunnels&) = delete;
  OpenTunnels& operator=(const OpenTunnels&) = delete;

  // `from_client` and `to_client`: bytes that are on their way already.
  void add(std::int64_t idle_timeout_ms, std::unique_ptr<Stream> client, SharedBytes from_client,
           std::unique_ptr<Stream> origin, SharedBytes to_client);
  bool empty() const { return tunnels_.empty(); }
  void abort_all();
  // Ends all at once; with the loop stopped.
  void clear() { tunnels_.clear(); }

 private:
  EventLoop& loop_;
  stats::ThreadCounters& counters_;
  std::atomic<std::uint64_t>& connections_;
  std::function<void()> on_ended_;
  std::unordered_map<Tunnel*, std::unique_ptr<Tunnel>> tunnels_;
};

}  // namespace meridian::edge
