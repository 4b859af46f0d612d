#include "edge/server/memory_trimmer.h"

#include <malloc.h>

#include <algorithm>
#include <utility>

namespace meridian::edge {

MemoryTrimmer::MemoryTrimmer(EventLoop& main_loop, WorkerPool& workers, const ColdTiers& cold)
    : main_loop_(main_loop), workers_(workers), cold_(cold), timer_(main_loop, [this] { trim_if_needed(); }) {
  trim_if_needed();
}

// Returns the memory of closed connections to the OS, which the allocator does not do by itself.
// malloc_trim() is slow and blocks other threads' allocations. So it runs only when the connection count has
// dropped to half of its peak or less, and has stopped falling.
void MemoryTrimmer::trim_if_needed() {
  constexpr std::uint64_t kMinPeak = 50;
  constexpr std::int64_t kCheckIntervalMs = 2'000;
  constexpr std::int64_t kMinTrimIntervalMs = 60'000;
  const std::uint64_t connections = workers_.open_connection_count();
  const std::uint64_t recent_peak = workers_.take_peak_connection_count();
  const bool has_new_peak = recent_peak > peak_connections_;
  peak_connections_ = std::max(peak_connections_, recent_peak);
  const bool is_falling = connections < std::exchange(last_connections_, connections) || has_new_peak;
  const bool is_due = main_loop_.now_ms() >= next_trim_ms_;
  if (is_due && !is_falling && peak_connections_ >= kMinPeak && connections <= peak_connections_ / 2) {
    ::malloc_trim(0);
    next_trim_ms_ = main_loop_.now_ms() + kMinTrimIntervalMs;
    peak_connections_ = connections;
  }
  if (SsdTier* const ssd = cold_.ssd()) ssd->free_idle_buffers();
  timer_.arm(kCheckIntervalMs);
}

}  // namespace meridian::edge
