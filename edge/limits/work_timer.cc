#include "edge/limits/work_timer.h"

#include <algorithm>
#include <ctime>
#include <utility>

namespace meridian::edge::limits {
namespace {

std::int64_t read_thread_time_us() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return used.tv_sec * 1'000'000 + used.tv_nsec / 1000;
}

}  // namespace

void WorkTimer::start(const std::shared_ptr<SiteLoad>& site) {
  if (running_for_) return;
  running_for_ = site;
  has_run_ = true;
  started_mono_us_ = loop_->clock().mono_ns() / 1000;
  stop_from_units_ = 0;
  // Subtracting the sum excludes nested measurements, such as those of ESI fragments.
  started_us_ = read_thread_time_us() - site->processor().measured_us_;
}

void WorkTimer::stop(SiteLoad* site, const WorkBudget& work) {
  const std::int64_t now_ms = loop_->now_ms();
  if (site != nullptr && ProcessorShare::is_costly(work)) site->processor().record_costly_work(now_ms);
  const std::shared_ptr<SiteLoad> measured = std::exchange(running_for_, nullptr);
  if (!measured) return;
  stop_from_units_ = ProcessorShare::kCostlyUnits;
  ProcessorShare& share = measured->processor();
  share.is_measured_ = now_ms - share.costly_ms_ < ProcessorShare::kMeasureForMs;
  if (share.costly_ms_ != now_ms) return;
  const std::int64_t used_us = read_thread_time_us() - share.measured_us_ - started_us_;
  share.measured_us_ += used_us;
  if (used_us <= ProcessorShare::kFreeUs) return;
  // The costly sites divide half of the worker's time.
  const std::int64_t divisor = 2 * (share.is_half_used(now_ms) ? sites_->count_costly_sites(now_ms) : 1);
  share.backlog_us_ = share.backlog_us(now_ms) + (divisor - 1) * std::min(used_us - ProcessorShare::kFreeUs,
                                                                          ProcessorShare::kMaxChargeUs);
  // The bucket does not drain during the work itself, or a worker with half a core would never refuse.
  const std::int64_t mono_us = loop_->clock().mono_ns() / 1000;
  share.drains_from_us_ =
      std::min(mono_us, std::max(share.drains_from_us_, now_ms * 1000) + mono_us - started_mono_us_);
}

}  // namespace meridian::edge::limits
