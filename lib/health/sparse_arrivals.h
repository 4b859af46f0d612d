#pragma once

#include <cstdint>

#include "lib/wire/verdict.h"

namespace meridian::health {

// The state of a client path on which few clients arrive, and the last of them was served. That may have been
// before a fault, so this state prevents a new verdict and ends none.
inline constexpr wire::PathState kRecentlyServed = wire::PathState::kChanging;

// Judges a port whose clients are too few for a rate, by the pauses between them. It counts seconds with
// arrivals, because one browser opens several connections.
class SparseArrivals {
 public:
  // The longest time by which a client from before a fault delays the failover.
  static constexpr int kMaxPauseSeconds = 18;

  enum class Second : std::uint8_t { kIdle, kServed, kImpaired };
  void record(Second second);
  // Returns kRecentlyServed, kUnknown, or kFailing if the pause is too long for chance or clients keep
  // suffering.
  wire::PathState state() const;
  // Returns true if the port usually has several clients in kMaxPauseSeconds.
  bool is_in_regular_use() const { return usual_rate_ * kMaxPauseSeconds >= 2; }
  bool pauses_often() const { return usual_rate_ < 0.6; }

 private:
  std::uint32_t arrivals_ = 0;  // one bit for each second, with the newest in the lowest bit
  std::uint32_t impaired_ = 0;  // one bit for each second with arrivals
  int pause_seconds_ = 0;
  double usual_rate_ = 0;     // moving average of the share of seconds with arrivals
  int averaged_seconds_ = 4;  // its span, which grows after the start
};

}  // namespace meridian::health
