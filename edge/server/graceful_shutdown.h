#pragma once

#include <atomic>
#include <cstdint>
#include <functional>

#include "edge/announce/route_announcer.h"
#include "edge/listen/listeners.h"
#include "edge/server/active_sites.h"
#include "edge/server/client_withdrawals.h"
#include "edge/server/tiered_cache.h"
#include "edge/worker/worker_pool.h"
#include "lib/net/loop/event_loop.h"

namespace meridian::edge {

// Returns the time limit for copying the RAM cache to SSD during a shutdown or an upgrade: 3/4 of the drain
// timeout. The rest is left for the disk to complete its writes.
inline std::int64_t ram_to_ssd_flush_timeout_ms(std::int64_t drain_timeout_ms) {
  return drain_timeout_ms / 4 * 3;
}

// The graceful shutdown of an edge, in this order:
//  1. Withdraw the announced addresses and leave DNS, and wait for routers, load balancers and clients.
//  2. Close the listeners.
//  3. Finish the running requests, and meanwhile copy RAM to the SSD tier, within `drain_timeout`.
// Main thread only, unless noted.
class GracefulShutdown {
 public:
  GracefulShutdown(EventLoop& main_loop, const ActiveSites& sites, RouteAnnouncer& announcer,
                   Listeners& listeners, WorkerPool& workers, TieredCache& cache,
                   ClientWithdrawals withdrawals);

  // Calls `done` once, when the drain is complete or has timed out. Does nothing if a drain has begun.
  void begin(std::function<void()> done);
  // Records that a successor process serves on the same sockets.
  void mark_replaced_by_successor() { is_replaced_ = true; }
  // Returns true once the drain has begun. Thread-safe.
  bool has_begun() const { return has_begun_; }
  // Returns the time from the start of the drain until clients have left; 0 before it, or if a successor
  // serves. Thread-safe.
  std::int64_t stop_limit_ms() const { return stop_limit_ms_; }

 private:
  void on_withdrawn();
  void close_listeners();
  void on_task_done();
  void on_timeout();
  void finish();

  const ActiveSites& sites_;
  RouteAnnouncer& announcer_;
  Listeners& listeners_;
  WorkerPool& workers_;
  TieredCache& cache_;
  const ClientWithdrawals withdrawals_;
  std::int64_t withdrawal_ms_ = 0;
  std::atomic<bool> has_begun_{false};
  std::atomic<std::int64_t> stop_limit_ms_{0};
  bool is_replaced_ = false;
  int pending_tasks_ = 0;
  std::function<void()> done_;
  Timer timeout_;
};

}  // namespace meridian::edge
