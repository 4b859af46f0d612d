#pragma once

#include <cstdint>

#include "edge/limits/shed_level.h"

namespace meridian::edge::limits {

// Decides from one worker's measurements how much load it sheds. Uses no clock or event loop.
//
// Lag is the CPU time of one pass through all pending work. A process that is stopped or starved of CPU
// therefore has no lag.
//
// Shedding starts only if the lag stays high for many passes (a standing queue), so bursts are absorbed. The
// higher the lag, the more requests are shed. The queue thus stabilizes where the worker can just serve the
// rest.
class LoadShedPolicy {
 public:
  struct LoopRoundSample {
    std::int64_t work_us = 0;
    std::uint64_t requests = 0;  // number of requests completed in the round
  };
  struct Thresholds {
    std::int64_t lag_us = 0;  // lag threshold; 0 disables shedding by lag
    std::uint64_t queue = 0;
  };
  // At this fraction of its memory limit, the process is about to be OOM-killed.
  static constexpr double kFullMemory = 0.99;

  // Records the measurement of one pass through the worker's pending work. Returns true if the queue is long
  // enough that the next pass should be measured too.
  bool record_load_sample(const LoopRoundSample& round, const Thresholds& bounds, std::int64_t now_ms);
  // Records the fractions of memory and file descriptors in use.
  void record_load_sample(double memory, double descriptors);
  ShedLevel shed_level() const;

 private:
  void detect_standing_queue(std::int64_t lag_us, const Thresholds& bounds, std::int64_t now_ms);

  ShedLevel lag_, memory_, descriptors_;
  // CPU time of the consecutive event loop passes that reached the lag threshold.
  std::int64_t standing_us_ = 0;
  unsigned standing_rounds_ = 0;
  // Smoothed lag (the CPU time of one event loop pass), as a multiple of Thresholds::lag_us.
  double lags_ = 0;

  // How long, in CPU time, the lag has stayed high enough that all cache misses are shed.
  std::int64_t severe_us_ = 0;
  std::int64_t busy_ms_ = 0;  // last time at which the worker had a significant backlog
  std::int64_t no_misses_until_ms_ = 0;
};

}  // namespace meridian::edge::limits
