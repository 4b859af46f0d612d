#pragma once

#include <cstdint>

#include "edge/limits/pressure.h"

namespace meridian::edge::limits {

// Decides from one worker's measurements how much load it sheds. Knows neither clock nor loop.
//
// Lag is the processor time of one round through all waiting work. A process that is stopped, or gets no
// processor, has none. Only a persistent queue counts: a burst is worked off. The shares that are refused
// grow with the lag, so the queue settles where the worker is just able to serve the rest.
class LoadShedPolicy {
 public:
  struct LoopRoundSample {
    std::int64_t work_us = 0;
    std::uint64_t requests = 0;  // that ended in it
  };
  struct Thresholds {
    std::int64_t lag_us = 0;  // 0: lag does not count
    std::uint64_t queue = 0;
  };
  // From this share of its memory on, the process is about to be killed.
  static constexpr double kFullMemory = 0.99;

  // Returns whether the queue is long enough that the next round should be measured too.
  bool record_sample(const LoopRoundSample& round, const Thresholds& bounds, std::int64_t now_ms);
  // The shares of memory and descriptors that are in use.
  void record_sample(double memory, double descriptors);
  ShedLevel shed_level() const;

 private:
  void detect_standing_queue(std::int64_t lag_us, const Thresholds& bounds, std::int64_t now_ms);

  ShedLevel lag_, memory_, descriptors_;
  std::int64_t standing_us_ = 0;  // work since the queue was last short
  unsigned standing_rounds_ = 0;
  double lags_ = 0;             // smoothed, in multiples of the bound
  std::int64_t severe_us_ = 0;  // work since refusing all misses was last enough
  std::int64_t busy_ms_ = 0;    // when the queue was last worth noticing
  std::int64_t no_misses_until_ms_ = 0;
};

}  // namespace meridian::edge::limits
