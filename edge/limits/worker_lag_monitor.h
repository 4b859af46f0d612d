#pragma once

#include <atomic>
#include <cstdint>

#include "edge/limits/load_shed_policy.h"
#include "edge/limits/resource_monitor.h"
#include "lib/net/loop/event_loop.h"
#include "lib/stats/metrics.h"

namespace meridian::edge::limits {

// Measures one worker's event loop lag and updates its load shedding level. Adds no cost per request: it
// periodically posts a task to its own loop, which runs after all ready connections. Used on the worker's
// loop; destroy it only while that loop is stopped.
class WorkerLagMonitor {
 public:
  WorkerLagMonitor(EventLoop& loop, ResourceMonitor& resources, stats::ThreadCounters& counters,
                   ShedLevel& pressure);

  // Applies the latest use of memory and descriptors to the shedding level.
  void update_resource_level();

 private:
  LoadShedPolicy::LoopRoundSample read_cpu_and_requests() const;
  void begin_lag_measurement();
  void end_lag_measurement();
  void apply_shed_level(const ShedLevel& pressure);

  EventLoop& loop_;
  ResourceMonitor& resources_;
  stats::ThreadCounters& counters_;
  ShedLevel& pressure_;
  std::atomic<std::int64_t>& lag_us_;
  LoadShedPolicy policy_;
  LoadShedPolicy::LoopRoundSample begun_;
  Timer timer_;
};

}  // namespace meridian::edge::limits
