#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "config/schema/edge_config.h"
#include "edge/limits/memory_pressure.h"
#include "lib/base/clock.h"
#include "lib/base/mutex.h"

namespace meridian::edge::limits {

// Measures the memory pressure, and adapts the size of the RAM cache to it. Thread-safe.
class MemoryMonitor {
 public:
  // Any thread may call these.
  struct CacheControls {
    std::function<std::uint64_t()> held_bytes;
    std::function<void(std::uint64_t)> set_capacity;
  };
  MemoryMonitor(const Clock& clock, CacheControls cache) : clock_(clock), cache_(std::move(cache)) {}

  // Call this on the main thread, and first when the workers have created their PageFiles.
  void configure(const config::EdgeConfig& config) EXCLUDES(mutex_);
  // Shrinks or grows the cache. The main thread calls this periodically.
  void adjust_cache() EXCLUDES(mutex_);
  // Returns the present pressure, or none if `overload.enabled` is off. If it is high enough to affect
  // requests, this first shrinks the cache.
  MemoryPressure check() EXCLUDES(mutex_);
  // Shrinks the caches if necessary. Returns true if `bytes` can then be allocated without affecting
  // requests.
  bool try_free(double bytes) EXCLUDES(mutex_);
  // Return values of the latest measurement.
  double usage() const { return usage_; }
  double spare_bytes() const { return spare_bytes_; }

 private:
  MemoryPressure measure();
  MemoryPressure release_memory(double wanted_bytes = 0) REQUIRES(mutex_);
  void evict_regexes_if_due() REQUIRES(mutex_);
  void trim_heap(std::int64_t pause_factor) REQUIRES(mutex_);
  void set_cache_capacity(double bytes) REQUIRES(mutex_);

  const Clock& clock_;
  const CacheControls cache_;
  std::unique_ptr<const MemoryProbe> probe_;  // set once, before `is_enabled_`
  std::atomic<bool> is_enabled_{false};
  std::atomic<std::uint64_t> budget_bytes_{UINT64_MAX}, configured_bytes_{0};
  std::atomic<double> usage_{0}, spare_bytes_{0};
  // Guards the cache's capacity. Held while the cache evicts and the heap is trimmed, so it comes before the
  // locks of the tiers. A worker takes it only under pressure, when it must not allocate anyway.
  Mutex mutex_;
  std::uint64_t capacity_bytes_ GUARDED_BY(mutex_) = 0;
  std::uint64_t full_capacity_bytes_ GUARDED_BY(mutex_) = 0;
  // The lowest use outside the cache that evict_regexes_if_due() has seen since it last evicted.
  double least_other_bytes_ GUARDED_BY(mutex_) = 0;
  std::int64_t next_eviction_ns_ GUARDED_BY(mutex_) = 0;
  std::int64_t trim_end_ns_ GUARDED_BY(mutex_) = 0;
  std::int64_t trim_duration_ns_ GUARDED_BY(mutex_) = 0;
};

}  // namespace meridian::edge::limits
