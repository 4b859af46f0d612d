#include "lib/health/ingress_monitor.h"

#include <algorithm>
#include <utility>

namespace meridian::health {

void IngressMonitor::record(const ClientTraffic& totals) {
  constexpr double kUsualPauseChance = 0.01, kFailureChance = 0.001;
  std::uint64_t connections = 0;
  for (const auto& [port, each] : totals.new_connections) connections += each.sampled;
  const bool has_client = connections > std::exchange(connections_, connections);
  arrivals_.record(has_client ? SparseArrivals::Second::kServed : SparseArrivals::Second::kIdle);
  pause_seconds_ = has_client ? 0 : std::min(pause_seconds_ + 1, SparseArrivals::kMaxHistorySeconds);
  if (totals.is_probed_by_edges) {
    state_ = State::kProbed;
  } else if (has_client) {
    state_ = State::kUnknown;
  } else if (state_ == State::kProbed) {
    // Clients that had left before, for example because of a drain, prove nothing.
    const bool had_clients =
        arrivals_.chance_of_pause(pause_seconds_ - kProbeEvidenceSeconds) >= kUsualPauseChance;
    state_ = had_clients ? State::kSuspect : State::kUnknown;
    pause_seconds_ = std::min(pause_seconds_, kProbeEvidenceSeconds);
  }
  if (state_ == State::kSuspect && arrivals_.chance_of_pause(pause_seconds_) < kFailureChance)
    state_ = State::kClosed;
}

}  // namespace meridian::health
