#pragma once

#include <cstdint>
#include <functional>

#include "edge/limits/resource_monitor.h"
#include "lib/net/loop/event_loop.h"

namespace meridian::edge::limits {

// Makes one worker react to memory pressure in time. The worker may allocate only a share of the spare memory
// (AllocationMeter) before it measures again. A timer covers the memory of the kernel and of other programs.
// Used on the worker's loop; destroy it only while that loop is stopped.
class WorkerMemoryGuard {
 public:
  struct Actions {
    // Applies a new measurement to load shedding. May be called inside a request.
    std::function<void()> update_shedding;
    // Frees memory under pressure. Called between the loop's callbacks, so it may destroy connections.
    std::function<void(const MemoryPressure&)> release_memory;
  };
  WorkerMemoryGuard(EventLoop& loop, ResourceMonitor& resources, unsigned workers, Actions actions);
  ~WorkerMemoryGuard() { loop_.set_allocation_handler(nullptr); }

  // Returns the pressure, which is none if `overload.enabled` is off. The call may evict from the RAM cache.
  const MemoryPressure& pressure();

 private:
  void measure();
  void renew_allowance();
  void on_timer();
  void release_memory();

  EventLoop& loop_;
  ResourceMonitor& resources_;
  const unsigned workers_;
  const Actions actions_;
  MemoryPressure pressure_;
  Timer timer_;
};

}  // namespace meridian::edge::limits
