#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

#include "edge/fill/fetch/fetch_context.h"
#include "lib/stats/metrics.h"

namespace meridian::edge {

// Accounts for the memory in which one fetch buffers a body before it is cached. `fill_bytes` limits the sum
// over all fetches.
class FillMemoryReservation {
 public:
  explicit FillMemoryReservation(const FetchContext& scope) : scope_(scope) {}
  ~FillMemoryReservation() { release(); }
  FillMemoryReservation(const FillMemoryReservation&) = delete;
  FillMemoryReservation& operator=(const FillMemoryReservation&) = delete;

  // Reserves `bytes` more. Returns false if the total over all fetches now exceeds the limit.
  [[nodiscard]] bool try_grow(std::uint64_t bytes) {
    held_bytes_ += bytes;
    site_bytes().fetch_add(bytes, std::memory_order_relaxed);
    return is_within_limit(scope_.context.buffered_fill_bytes().fetch_add(bytes, std::memory_order_relaxed) +
                           bytes);
  }
  // Replaces the reservation with `bytes`. Returns false if it grows and the total exceeds the limit;
  // shrinking always succeeds.
  [[nodiscard]] bool try_resize(std::uint64_t bytes) {
    const std::uint64_t before = held_bytes_;
    release();
    held_bytes_ = bytes;
    site_bytes().fetch_add(bytes, std::memory_order_relaxed);
    const std::uint64_t total =
        scope_.context.buffered_fill_bytes().fetch_add(bytes, std::memory_order_relaxed) + bytes;
    return bytes <= before || is_within_limit(total);
  }
  void release() {
    if (held_bytes_ == 0) return;
    site_bytes().fetch_sub(held_bytes_, std::memory_order_relaxed);
    scope_.context.buffered_fill_bytes().fetch_sub(std::exchange(held_bytes_, 0), std::memory_order_relaxed);
  }

 private:
  HeldCount& site_bytes() const { return scope_.site().usage->fill_bytes; }
  bool is_within_limit(std::uint64_t total) const {
    const bool has_memory = scope_.context.memory_pressure().ratio < limits::MemoryPressure::kStopStoringFrom;
    // A single site also holds the buffers of slow readers, which only `total` includes.
    const std::uint64_t held =
        scope_.view->table->size() > 1 ? site_bytes().load(std::memory_order_relaxed) : total;
    if (has_memory && total <= fair_limit(scope_.view->table->config().cache.fill_bytes, held)) return true;
    scope_.context.counters().add(stats::kLimits, stats::Limit::kFills);
    return false;
  }

  const FetchContext& scope_;
  std::uint64_t held_bytes_ = 0;
};

}  // namespace meridian::edge
