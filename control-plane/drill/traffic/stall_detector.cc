#include "control-plane/drill/traffic/stall_detector.h"

#include <algorithm>

namespace meridian::drill {

void StallDetector::mark_stalled_samples(std::int64_t now_us, std::span<RequestSample> samples) {
  const std::int64_t due_us = std::exchange(fired_us_, now_us) + period_us_;
  // Short delays are normal on a busy machine, and must not hide the failures that the fault causes.
  // The overdue requests start at once, so the effect of a pause lasts up to twice as long.
  if (6 * (now_us - due_us) > timeout_us_)
    stalls_.emplace_back(due_us, now_us + std::min(now_us - due_us, timeout_us_));
  for (RequestSample& sample : samples) {
    if (sample.succeeded()) continue;
    std::int64_t stalled_us = 0;
    for (const auto& [from_us, to_us] : stalls_)
      stalled_us += std::max<std::int64_t>(
          std::min(to_us, sample.ended_us()) - std::max(from_us, sample.planned_us), 0);
    sample.is_stalled = 3 * stalled_us > timeout_us_;
  }
  std::erase_if(stalls_, [&](const auto& stall) { return stall.second < now_us - 2 * timeout_us_; });
}

}  // namespace meridian::drill
