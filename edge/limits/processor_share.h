#pragma once

#include <algorithm>
#include <cstdint>

#include "lib/base/work_budget.h"

namespace meridian::edge::limits {

// The processor time that one site's costly requests take on one worker, as a leaky bucket. `now_ms` is the
// loop's cached time, so the bucket does not drain within an iteration.
class ProcessorShare {
 public:
  // A budget can overestimate a hundredfold, so it only selects the sites to measure.
  static constexpr std::uint64_t kCostlyUnits = 100'000;
  static bool is_costly(const WorkBudget& work) { return work.spent() >= kCostlyUnits; }

  void record_costly_work(std::int64_t now_ms) {
    is_measured_ = true;
    costly_ms_ = now_ms;
  }
  bool is_measured() const { return is_measured_; }
  bool is_exceeded(std::int64_t now_ms) const { return backlog_us(now_ms) > kBurstUs; }
  bool is_half_used(std::int64_t now_ms) const { return backlog_us(now_ms) > kBurstUs / 2; }

 private:
  friend class WorkTimer;
#ifdef MERIDIAN_SANITIZED
  // This must be well below the time that a whole work budget takes on a fast machine.
  static constexpr std::int64_t kFreeUs = 1500;
#else
  static constexpr std::int64_t kFreeUs = 250;
#endif
  static constexpr std::int64_t kBurstUs = 250'000, kMeasureForMs = 10'000;
  // A single slow request, such as the first after a reload, must not cause a refusal.
  static constexpr std::int64_t kMaxChargeUs = 200'000;

  std::int64_t backlog_us(std::int64_t now_ms) const {
    return backlog_us_ - std::clamp<std::int64_t>(now_ms * 1000 - drains_from_us_, 0, backlog_us_);
  }

  bool is_measured_ = false;
  std::int64_t costly_ms_ = 0;
  std::int64_t backlog_us_ = 0;
  std::int64_t drains_from_us_ = 0;
  std::int64_t measured_us_ = 0;  // the sum of all measurements
};

}  // namespace meridian::edge::limits
