#include "lib/health/ingress_monitor.h"

#include <algorithm>
#include <utility>

namespace meridian::health {

void IngressMonitor::record(const ClientTraffic& totals) {
  // A path that drops large packets lets clients connect, but not ask. A sample comes up to two seconds late.
  constexpr int kMaxSampleDelaySeconds = 2;
  const bool has_request = totals.requests > std::exchange(requests_, totals.requests);
  seconds_without_request_ =
      has_request ? 0 : std::min(seconds_without_request_ + 1, kMaxSampleDelaySeconds + 1);
  const bool do_clients_ask = seconds_without_request_ <= kMaxSampleDelaySeconds;
  for (std::size_t family = 0; family < families_.size(); ++family)
    families_[family].record(totals.connections(family), do_clients_ask, totals.is_probed_by_edges[family]);
  both_.record(totals.connections(0) + totals.connections(1), do_clients_ask,
               std::ranges::max(totals.is_probed_by_edges));
}

void IngressMonitor::Ingress::record(std::uint64_t total_connections, bool do_clients_ask, bool is_probed) {
  constexpr double kUsualPauseChance = 0.01, kFailureChance = 0.001;
  const bool has_client =
      total_connections > std::exchange(connections_, total_connections) && do_clients_ask;
  arrivals_.record(has_client ? SparseArrivals::Second::kServed : SparseArrivals::Second::kIdle);
  pause_seconds_ = has_client ? 0 : std::min(pause_seconds_ + 1, SparseArrivals::kMaxHistorySeconds);
  if (is_probed) {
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
