#include "lib/verdicts/report_index.h"

#include <algorithm>

#include "lib/health/fault_reasons.h"

namespace meridian::verdicts {

using wire::Connectivity;
using wire::PathState;

PathState path_state(const wire::HealthObservation& seen, ProbeScope scope) {
  if (!seen.paths) {
    constexpr PathState kByState[] = {PathState::kSteady, PathState::kChanging, PathState::kFailing};
    return kByState[static_cast<std::size_t>(seen.state)];
  }
  const auto of_port = std::ranges::find(seen.worse_ports, scope.port, &wire::PortPaths::port);
  const auto& paths = of_port == seen.worse_ports.end() ? *seen.paths : of_port->paths;
  if (scope.family) return paths[*scope.family];
  const auto [best, worst] = std::ranges::minmax(paths);
  return best == PathState::kUnknown ? worst : best;
}

Connectivity reported_connectivity(const ObserverReport& observer, ProbeScope scope) {
  if (!observer.connectivity) {
    return observer.has_external_connectivity.value_or(observer.is_edge) ? Connectivity::kUnknown
                                                                         : Connectivity::kIsolated;
  }
  const auto [worst, best] = std::ranges::minmax(*observer.connectivity);
  const Connectivity of_both = worst == Connectivity::kClientsLosePackets ? worst : best;
  const Connectivity found = scope.family ? (*observer.connectivity)[*scope.family] : of_both;
  const bool has_lost_origins =
      found == Connectivity::kUnknown && observer.has_external_connectivity == false;
  return has_lost_origins ? Connectivity::kIsolated : found;
}

bool is_isolated(const ObserverReport& observer) {
  return observer.connectivity && std::ranges::max(*observer.connectivity) == Connectivity::kIsolated;
}

ReportIndex::ReportIndex(std::span<const ObserverReport> reports) {
  for (const ObserverReport& report : reports) {
    for (const wire::HealthObservation& each : report.observations)
      observations_by_target_[each.region].push_back({&report, &each});
  }
  for (const ObserverReport& report : reports) {
    const bool is_missing = report.is_late && !(report.is_edge && is_behind_slow_paths(report.region));
    (is_missing ? late_observers_ : observers_by_region_[report.region]).push_back(&report);
  }
}

bool ReportIndex::refuses_connections(std::string_view region) const {
  // The reports in answers to probes have no error texts, so one observer suffices.
  return std::ranges::any_of(observations_of(region), [](const ProbeResultWithObserver& each) {
    return health::is_refusal_reason(each.observation->why);
  });
}

// The fault that delays all probes of a region also delays its reports, so their lateness says nothing more.
bool ReportIndex::is_behind_slow_paths(std::string_view region) const {
  const auto is_delayed = [](const auto& each) { return health::is_delay_reason(each.observation->why); };
  return std::ranges::any_of(observations_of(region), is_delayed) && !refuses_connections(region) &&
         std::ranges::all_of(observations_of(region), [](const ProbeResultWithObserver& each) {
           return each.observation->state != wire::RegionHealthState::kUp;
         });
}

const std::vector<ProbeResultWithObserver>& ReportIndex::observations_of(std::string_view region) const {
  static const std::vector<ProbeResultWithObserver> kNone;
  const auto found = observations_by_target_.find(region);
  return found == observations_by_target_.end() ? kNone : found->second;
}

const ReportIndex::Observers& ReportIndex::observers_in(std::string_view region) const {
  static const Observers kNone;
  const auto found = observers_by_region_.find(region);
  return found == observers_by_region_.end() ? kNone : found->second;
}

}  // namespace meridian::verdicts
