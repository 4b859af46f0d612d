#include "lib/health/sparse_arrivals.h"

#include <algorithm>
#include <bit>
#include <cmath>

namespace meridian::health {

void SparseArrivals::record(Second second) {
  constexpr int kMaxAveragedSeconds = 600;
  arrivals_ <<= 1;
  pause_seconds_ = std::min(pause_seconds_ + 1, kMaxAveragedSeconds);
  // A pause enters the average at its end, so that a fault does not become usual.
  if (second == Second::kIdle) {
    if (pause_seconds_ == kMaxAveragedSeconds) *this = {};
    return;
  }
  averaged_seconds_ = std::min(averaged_seconds_ + pause_seconds_, kMaxAveragedSeconds);
  usual_rate_ += (1 - usual_rate_ * pause_seconds_) / averaged_seconds_;
  pause_seconds_ = 0;
  arrivals_ |= 1;
  impaired_ = impaired_ << 1 | (second == Second::kImpaired ? 1 : 0);
}

wire::PathState SparseArrivals::state() const {
  // One pause in a thousand misses this many clients by chance.
  constexpr double kMaxMissed = 7;
  if ((impaired_ & 3) == 3 || (is_in_regular_use() && usual_rate_ * pause_seconds_ >= kMaxMissed))
    return wire::PathState::kFailing;
  // The clients of one network may still arrive when all others have stopped.
  const double usual = usual_rate_ * std::min(kMaxPauseSeconds, averaged_seconds_);
  const int recent = std::popcount(arrivals_ & ((1U << kMaxPauseSeconds) - 1));
  const bool is_as_often = recent > 0 && recent >= usual - 2.5 * std::sqrt(usual);
  const bool is_clean = (impaired_ & 1) == 0 && std::popcount(impaired_ & 0xff) <= 1;
  return is_as_often && is_clean ? kRecentlyServed : wire::PathState::kUnknown;
}

}  // namespace meridian::health
