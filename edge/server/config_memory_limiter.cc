#include "edge/server/config_memory_limiter.h"

#include <malloc.h>

#include "config/load/site_parse_cache.h"

namespace meridian::edge {

void ConfigMemoryLimiter::start(limits::MemoryMonitor& monitor, PurgeIndexOwner& purges) {
  purges_ = &purges;
  timer_.arm(0);
  const MutexLock lock(mutex_);
  monitor_ = &monitor;
}

void ConfigMemoryLimiter::stop() {
  const MutexLock lock(mutex_);
  monitor_ = nullptr;
}

bool ConfigMemoryLimiter::can_allocate(std::uint64_t bytes) {
  // This is higher than for a reload, so that a version that an edge has accepted also fits at its restart.
  constexpr double kMaxUsageAtStartup = 0.95;
  const auto wanted = static_cast<double>(bytes);
  const MutexLock lock(mutex_);
  for (int attempt = 0; attempt < 3; ++attempt) {
    if (monitor_ != nullptr ? monitor_->try_free(wanted)
                            : limits::MemoryPressure::of(MemoryProbe().sample(), UINT64_MAX, 0)
                                      .bytes_until(kMaxUsageAtStartup) >= wanted)
      return true;
    if (attempt > 0) config::process_site_parse_cache().clear();
    ::malloc_trim(0);
  }
  return false;
}

void ConfigMemoryLimiter::release_old_versions() {
  constexpr std::int64_t kIntervalMs = 200;
  constexpr double kAmpleMemoryBelow = 0.25;
  const MutexLock lock(mutex_);
  if (monitor_ == nullptr) return;
  timer_.arm(kIntervalMs);
  if (monitor_->usage() >= kAmpleMemoryBelow) purges_->release_unused_sites();
  if (monitor_->usage() >= limits::MemoryPressure::kStopStoringFrom)
    config::process_site_parse_cache().clear();
}

}  // namespace meridian::edge
