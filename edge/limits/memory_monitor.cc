#include "edge/limits/memory_monitor.h"

#include <malloc.h>
#include <sys/prctl.h>

#include <algorithm>

#include "lib/http/text/regex_memory.h"
#include "lib/net/socket/tcp_path.h"

namespace meridian::edge::limits {

void MemoryMonitor::configure(const config::EdgeConfig& config) {
  if (!probe_) probe_ = std::make_unique<MemoryProbe>();
  budget_bytes_ = config.memory.available_bytes;
  configured_bytes_ = config.overload.memory_bytes;
  set_default_unsent_limit(config.memory.tcp_unsent_bytes);
  if (config.memory.available_bytes < config::kGiB) {
    // By default glibc keeps up to 64 MiB at the end of each thread's arena, even after malloc_trim(), and a
    // huge page makes each arena and stack cost 2 MiB.
    ::mallopt(M_MMAP_THRESHOLD, 1 << 20);
    ::mallopt(M_TRIM_THRESHOLD, 1 << 20);
    ::prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
  }
  MutexLock lock(mutex_);
  is_enabled_ = config.overload.enabled;
  const bool stays_reduced = is_enabled_ && capacity_bytes_ < full_capacity_bytes_;
  full_capacity_bytes_ = config.cache.ram_bytes;
  set_cache_capacity(static_cast<double>(stays_reduced ? capacity_bytes_ : full_capacity_bytes_));
}

MemoryPressure MemoryMonitor::measure() {
  const MemoryPressure pressure = MemoryPressure::of(probe_->sample(), budget_bytes_, configured_bytes_);
  usage_ = pressure.ratio;
  spare_bytes_ = pressure.bytes_until(1);
  return pressure;
}

void MemoryMonitor::adjust_cache() {
  const MemoryPressure pressure = measure();
  MutexLock lock(mutex_);
  if (is_enabled_ && pressure.ratio >= MemoryPressure::kShrinkCacheFrom) {
    release_memory();
  } else if (capacity_bytes_ < full_capacity_bytes_) {
    const double fits =
        static_cast<double>(cache_.held_bytes()) + pressure.bytes_until(MemoryPressure::kCacheTarget);
    if (pressure.ratio < MemoryPressure::kGrowCacheBelow && fits > static_cast<double>(capacity_bytes_))
      set_cache_capacity(fits);
    trim_heap(200);
  }
}

MemoryPressure MemoryMonitor::check() {
  const MemoryPressure pressure = is_enabled_ ? measure() : MemoryPressure();
  if (pressure.ratio < MemoryPressure::kStopStoringFrom) return pressure;
  MutexLock lock(mutex_);
  return release_memory();
}

bool MemoryMonitor::try_free(double bytes) {
  // This ignores `overload.memory`, or the edge could refuse the reload that raises it.
  const auto missing_bytes = [&] {
    return bytes - MemoryPressure::of(probe_->sample(), budget_bytes_, 0)
                       .bytes_until(MemoryPressure::kStopStoringFrom);
  };
  if (!is_enabled_ || missing_bytes() <= 0) return true;
  MutexLock lock(mutex_);
  // The cache is not evicted in vain. Its objects take somewhat more memory than it counts.
  if (missing_bytes() <= 1.25 * static_cast<double>(cache_.held_bytes()))
    release_memory(bytes);
  else
    http::RegexMemory::evict_programs();
  return missing_bytes() <= 0;
}

// Compiling again is costly, so under constant pressure this evicts only after growth or a long pause.
void MemoryMonitor::evict_regexes_if_due() {
  constexpr std::int64_t kPauseNs = 10'000'000'000;
  const auto other_bytes = [this] {
    return static_cast<double>(probe_->sample().process_bytes) - static_cast<double>(cache_.held_bytes());
  };
  const double now_bytes = other_bytes();
  least_other_bytes_ = std::min(least_other_bytes_, now_bytes);
  const bool has_grown = now_bytes - least_other_bytes_ > static_cast<double>(budget_bytes_.load()) / 32;
  if ((!has_grown && clock_.mono_ns() < next_eviction_ns_) || !http::RegexMemory::evict_programs()) return;
  trim_heap(0);
  least_other_bytes_ = other_bytes();
  next_eviction_ns_ = clock_.mono_ns() + kPauseNs;
}

MemoryPressure MemoryMonitor::release_memory(double wanted_bytes) {
  evict_regexes_if_due();
  trim_heap(measure().deficit_bytes > 0 ? 0 : 20);
  const MemoryPressure pressure = measure();
  if (pressure.bytes_until(MemoryPressure::kShrinkCacheFrom) > wanted_bytes) return pressure;
  const std::uint64_t before = capacity_bytes_;
  set_cache_capacity(static_cast<double>(std::min(before, cache_.held_bytes())) +
                     pressure.bytes_until(MemoryPressure::kCacheTarget) - wanted_bytes);
  if (capacity_bytes_ == before) return pressure;
  trim_heap(0);
  return measure();
}

// Returns freed memory to the kernel. That blocks allocations, so it is skipped until `pause_factor` times
// the duration of the last trim has passed.
void MemoryMonitor::trim_heap(std::int64_t pause_factor) {
  constexpr std::int64_t kMaxPauseNsPerFactor = 50'000'000;
  const std::int64_t now_ns = clock_.mono_ns();
  if (now_ns < trim_end_ns_ + pause_factor * std::min(trim_duration_ns_, kMaxPauseNsPerFactor)) return;
  ::malloc_trim(0);
  trim_end_ns_ = clock_.mono_ns();
  trim_duration_ns_ = trim_end_ns_ - now_ns;
}

// A small cache always remains, because a hit needs less memory than a miss.
void MemoryMonitor::set_cache_capacity(double bytes) {
  const auto least = static_cast<double>(std::min(budget_bytes_ / 32, 16 * config::kMiB));
  const auto capacity =
      static_cast<std::uint64_t>(std::min(std::max(bytes, least), static_cast<double>(full_capacity_bytes_)));
  if (std::exchange(capacity_bytes_, capacity) != capacity) cache_.set_capacity(capacity);
}

}  // namespace meridian::edge::limits
