#pragma once

#include <cstdint>

#include "config/load/load_memory_guard.h"
#include "edge/limits/memory_monitor.h"
#include "edge/server/purge_index_owner.h"
#include "lib/base/mutex.h"
#include "lib/net/loop/event_loop.h"

namespace meridian::edge {

// Keeps configurations within the memory budget: decides whether a load may continue, and frees the remains
// of earlier versions when memory is short. Main thread only, but any thread may call a load_check().
class ConfigMemoryLimiter {
 public:
  explicit ConfigMemoryLimiter(EventLoop& main_loop)
      : timer_(main_loop, [this] { release_old_versions(); }) {}

  // The arguments must exist until stop().
  void start(limits::MemoryMonitor& monitor, PurgeIndexOwner& purges) EXCLUDES(mutex_);
  void stop() EXCLUDES(mutex_);
  config::LoadMemoryGuard::Check load_check() {
    return [this](std::uint64_t bytes) { return can_allocate(bytes); };
  }

 private:
  bool can_allocate(std::uint64_t bytes) EXCLUDES(mutex_);
  void release_old_versions() EXCLUDES(mutex_);

  // Guards `monitor_`. Held while the monitor is used, so it comes before the monitor's lock.
  Mutex mutex_;
  limits::MemoryMonitor* monitor_ GUARDED_BY(mutex_) = nullptr;
  PurgeIndexOwner* purges_ = nullptr;
  Timer timer_;
};

}  // namespace meridian::edge
