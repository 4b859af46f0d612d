#pragma once

#include <cstdint>

#include "edge/limits/shed_level.h"

namespace meridian::edge::limits {

// Decides from one worker's measurements how much load it sheds. Uses no clock or event loop.
//
// Lag is the CPU time of one round through all pending work, so a process that is stopped or starved of CPU
// has none. Only a standing queue counts; bursts are absorbed. The shed fractions grow with the lag, so the
// queue settles where the worker can just serve the rest.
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
  std::int64_t standing_us_ = 0;  // CPU time since the queue was last short
  unsigned standing_rounds_ = 0;
  double lags_ = 0;             // smoothed lag, as a multiple of the threshold
  std::int64_t severe_us_ = 0;  // CPU time for which the lag has stayed too high although all misses are shed
  std::int64_t busy_ms_ = 0;    // last time at which the worker had a significant backlog
  std::int64_t no_misses_until_ms_ = 0;
};

}  // namespace meridian::edge::limits
