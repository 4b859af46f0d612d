#pragma once

#include <cstdint>

#include "lib/health/outage_history.h"
#include "lib/wire/verdict.h"

namespace meridian::health {

// The state of a client path on which few clients arrive, and the last of them was served. That may have been
// before a fault, so this state prevents a new verdict and ends none.
inline constexpr wire::PathState kRecentlyServed = wire::PathState::kChanging;

inline bool are_served(wire::PathState clients) {
  return clients == wire::PathState::kSteady || clients == kRecentlyServed;
}

// Judges a port whose clients are too few for a rate, by the pauses between them. It counts seconds with
// arrivals, because one browser opens several connections.
class SparseArrivals {
 public:
  // The longest time by which a client from before a fault delays the failover.
  static constexpr int kMaxPauseSeconds = 18;
  static constexpr int kMaxHistorySeconds = 600;  // a pause of this length erases the history

  enum class Second : std::uint8_t { kIdle, kServed, kImpaired };
  void record(Second second);
  // Returns kRecentlyServed, kUnknown, or kFailing if the pause is too long for chance or clients keep
  // suffering. `incident_seconds` is the time for which the edge's own probes have been failing.
  wire::PathState state(int incident_seconds = 0) const;
  // Returns true if clients keep pausing for too long, as they do behind a flapping link.
  bool is_interrupted() const;
  // Returns true if the port usually has several clients in kMaxPauseSeconds.
  bool is_in_regular_use() const { return usual_rate() * kMaxPauseSeconds >= 2; }
  // Returns the probability that a pause of a working port lasts this long. A short history makes it higher.
  double chance_of_pause(int seconds) const;

 private:
  static constexpr int kPauseSecondsPerVisit = 8;  // a visit is a run of seconds with arrivals
  // Both assume a few idle seconds before the history.
  double history_seconds() const { return busy_seconds_ + idle_seconds_ + 4; }
  double usual_rate() const { return busy_seconds_ / history_seconds(); }
  bool is_gap(int seconds) const;

  OutageHistory gaps_;
  std::uint32_t arrivals_ = 0;  // one bit for each second, with the newest in the lowest bit
  std::uint32_t impaired_ = 0;  // one bit for each second with arrivals
  int pause_seconds_ = 0, patience_seconds_ = 0;
  double busy_seconds_ = 0, idle_seconds_ = 0;  // of the last ten minutes, without the current pause
};

}  // namespace meridian::health
