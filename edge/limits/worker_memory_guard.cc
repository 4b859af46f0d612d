#include "edge/limits/worker_memory_guard.h"

#include <algorithm>
#include <utility>

#include "lib/base/allocation_meter.h"

namespace meridian::edge::limits {

WorkerMemoryGuard::WorkerMemoryGuard(EventLoop& loop, ResourceMonitor& resources, unsigned workers,
                                     Actions actions)
    : loop_(loop),
      resources_(resources),
      workers_(workers),
      actions_(std::move(actions)),
      timer_(loop, [this] { on_timer(); }) {
  loop.set_allocation_handler([this] { release_memory(); });
  timer_.arm(0);
}

const MemoryPressure& WorkerMemoryGuard::pressure() {
  if (AllocationMeter::is_exhausted()) measure();
  return pressure_;
}

void WorkerMemoryGuard::measure() {
  pressure_ = resources_.memory().check();
  renew_allowance();
  actions_.update_shedding();
  AllocationMeter::request_handler(pressure_.ratio >= MemoryPressure::kGrowCacheBelow);
}

// All workers together get an eighth of the spare memory, because the meter sees only the large allocations.
void WorkerMemoryGuard::renew_allowance() {
  constexpr double kMinBytes = 256 << 10, kMaxBytes = 256 << 20;
  const double share = resources_.memory().spare_bytes() / 8 / workers_;
  AllocationMeter::set_allowance(static_cast<std::int64_t>(std::clamp(share, kMinBytes, kMaxBytes)));
}

void WorkerMemoryGuard::release_memory() {
  const MemoryPressure now = pressure();
  AllocationMeter::request_handler(false);
  if (now.ratio >= MemoryPressure::kGrowCacheBelow) actions_.release_memory(now);
}

void WorkerMemoryGuard::on_timer() {
  constexpr double kFastestGrowthBytesPerMs = 2 << 20, kMinMs = 10, kMaxMs = 200;
  const MemoryMonitor& memory = resources_.memory();
  const double until_full_ms = memory.spare_bytes() / kFastestGrowthBytesPerMs;
  timer_.arm(static_cast<std::int64_t>(std::clamp(until_full_ms, kMinMs, kMaxMs)));
  // With ample memory, the samples of the main thread are enough.
  if (until_full_ms > kMaxMs && std::max(memory.usage(), pressure_.ratio) < MemoryPressure::kGrowCacheBelow)
    return renew_allowance();
  measure();
  release_memory();
}

}  // namespace meridian::edge::limits
