#include "lib/health/overload_detector.h"

#include <algorithm>
#include <cmath>

namespace meridian::health {
namespace {

// Clients arrive over one TTL, and a queue takes time to show. So a rate counts as carried only when it is
// this old, or as old as the traffic.
constexpr int kProofSeconds = 20, kCarriedSeconds = 8, kRecentSeconds = 4;
constexpr double kMemorySeconds = 600;
// Lower rates vary too much, and rarely fill an uplink.
constexpr double kMinCarriedRate = 10;
// Queues and the observers' results outlast the load by this much.
constexpr int kHoldSeconds = 30;

}  // namespace

double OverloadDetector::rate(int age_seconds, int seconds) const {
  const auto end = totals_.begin() + age_seconds;
  return static_cast<double>(end[0] - end[seconds]) / seconds;
}

void OverloadDetector::record(std::uint64_t requests, bool is_slow) {
  constexpr int kHistorySeconds = kProofSeconds + kCarriedSeconds;
  totals_.push_front(requests);
  totals_.resize(kHistorySeconds + 1, requests);
  busy_seconds_ =
      is_slow || rate(0, 1) < kMinCarriedRate / 4 ? 0 : std::min(busy_seconds_ + 1, kHistorySeconds + 1);
  // The first busy second may be a partial one.
  if (const int age_seconds = busy_seconds_ - kCarriedSeconds - 1; age_seconds >= 0)
    carried_rate_ = std::max(rate(age_seconds, kCarriedSeconds), carried_rate_ * (1 - 1 / kMemorySeconds));
  const double recent = rate(0, kRecentSeconds);
  const bool has_risen = carried_rate_ >= kMinCarriedRate &&
                         recent > 1.1 * carried_rate_ + 3 * std::sqrt(carried_rate_ / kRecentSeconds);
  if (recent < carried_rate_ / 4)
    seconds_left_ = 0;
  else if (is_slow && (has_risen || (is_overloaded() && recent > carried_rate_)))
    seconds_left_ = kHoldSeconds;
  else
    seconds_left_ = std::max(seconds_left_ - 1, 0);
}

}  // namespace meridian::health
