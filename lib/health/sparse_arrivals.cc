#include "lib/health/sparse_arrivals.h"

#include <algorithm>
#include <bit>
#include <cmath>

namespace meridian::health {

void SparseArrivals::record(Second second) {
  arrivals_ <<= 1;
  if (second == Second::kIdle) {
    if (++pause_seconds_ == kMaxHistorySeconds) *this = {};
    // A pause may be chance until it becomes a gap, so at most two of those seconds count.
    if (is_gap(pause_seconds_)) gaps_.record_downtime(is_gap(pause_seconds_ - 1) ? 1 : 2);
    return;
  }
  gaps_.record_uptime(is_gap(pause_seconds_) ? 1 : pause_seconds_ + 1);
  // A fault must not soon become usual, so a gap changes a short history as little as a full one.
  idle_seconds_ += pause_seconds_ * (is_gap(pause_seconds_) ? history_seconds() / kMaxHistorySeconds : 1);
  busy_seconds_ += 1;
  const double decay = std::min(1.0, kMaxHistorySeconds / history_seconds());
  busy_seconds_ *= decay;
  idle_seconds_ *= decay;
  if ((arrivals_ & 2) == 0)
    patience_seconds_ = std::min(patience_seconds_ + kPauseSecondsPerVisit, kMaxPauseSeconds);
  pause_seconds_ = 0;
  arrivals_ |= 1;
  impaired_ = impaired_ << 1 | (second == Second::kImpaired ? 1 : 0);
}

bool SparseArrivals::is_interrupted() const { return gaps_.is_flapping(4); }

// This is Laplace's rule of succession. The history begins with an arrival, which therefore does not count.
double SparseArrivals::chance_of_pause(int seconds) const {
  double chance = 1;
  for (int i = 1; i <= seconds; ++i) chance *= (idle_seconds_ + i) / (busy_seconds_ + idle_seconds_ + i);
  return chance;
}

bool SparseArrivals::is_gap(int seconds) const {
  const bool has_never_paused = idle_seconds_ < 1 && busy_seconds_ >= 10;
  return seconds >= 2 && (has_never_paused || chance_of_pause(seconds) < 0.005);
}

wire::PathState SparseArrivals::state(int incident_seconds) const {
  // Real clients come in bursts, so their short pauses are more frequent than the model says.
  constexpr int kMinFailingSeconds = 7;
  // Some of many pauses are long by chance, but only one pause begins with the incident.
  const bool spans_incident =
      incident_seconds > 0 && pause_seconds_ >= std::max(incident_seconds, kMaxPauseSeconds);
  // The later pauses of an incident share the risk of an error.
  const double pauses = 1 + usual_rate() * std::max(incident_seconds - pause_seconds_, 0);
  const bool has_stopped = pause_seconds_ >= kMinFailingSeconds &&
                           chance_of_pause(pause_seconds_) < (spans_incident ? 0.03 : 0.001 / pauses);
  if ((impaired_ & 3) == 3 || (is_in_regular_use() && has_stopped)) return wire::PathState::kFailing;
  // The clients of one network may still arrive when all others have stopped.
  const double usual = usual_rate() * std::min<double>(kMaxPauseSeconds, history_seconds());
  const int recent = std::popcount(arrivals_ & ((1U << kMaxPauseSeconds) - 1));
  const bool is_as_often = recent > 0 && recent >= usual - 2.5 * std::sqrt(usual);
  const bool is_clean = (impaired_ & 1) == 0 && std::popcount(impaired_ & 0xff) <= 1;
  // One visit, such as the test after an installation, is no reason to wait long for the next one.
  const bool is_next_expected = pause_seconds_ < patience_seconds_;
  return is_as_often && is_clean && is_next_expected ? kRecentlyServed : wire::PathState::kUnknown;
}

}  // namespace meridian::health
