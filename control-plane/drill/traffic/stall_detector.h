#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "control-plane/drill/analysis/record.h"

namespace meridian::drill {

// Finds the requests that failed because the machine paused the drill. A late timer reveals a pause.
class StallDetector {
 public:
  // `period_us` is that of the timer, and `timeout_us` that of a request.
  StallDetector(std::int64_t period_us, std::int64_t timeout_us)
      : period_us_(period_us), timeout_us_(timeout_us) {}

  // Sets `is_stalled` in the failed samples that lost a third of their timeout to pauses. Call it whenever
  // the timer fires, with the samples since the last call.
  void mark_stalled_samples(std::int64_t now_us, std::span<RequestSample> samples);

 private:
  const std::int64_t period_us_, timeout_us_;
  std::int64_t fired_us_ = 0;
  std::vector<std::pair<std::int64_t, std::int64_t>> stalls_;  // start and end of each recent pause
};

}  // namespace meridian::drill
