#include "control-plane/health/observer_report.h"

#include <algorithm>
#include <utility>

namespace meridian::control {

bool is_flawless(const wire::HealthObservation& seen) {
  return seen.state == wire::RegionHealthState::kUp && seen.worse_ports.empty() &&
         (!seen.faults || seen.faults->empty()) &&
         (!seen.paths || std::ranges::max(*seen.paths) <= wire::PathState::kSteady);
}

std::optional<ObserverReport> make_observer_report(std::string observer, std::string region,
                                                   const wire::ObserverHealthReport& health_view,
                                                   std::int64_t age_ms) {
  // Allowance for network delay and busy machines.
  constexpr std::int64_t kGraceMs = 300;
  const auto again_ms = static_cast<std::int64_t>(health_view.next_report_within_ms);
  if (age_ms > 3 * again_ms + kGraceMs) return std::nullopt;
  ObserverReport report;
  report.observer = std::move(observer);
  report.region = std::move(region);
  // Treat the edge as connected if it reaches several control nodes or an origin. A single control node
  // proves little, because it may be colocated with the edge.
  report.has_external_connectivity = health_view.nodes > 1 ? std::optional(true) : health_view.reaches_origin;
  report.is_late = age_ms > again_ms + kGraceMs;
  report.observations = health_view.regions;
  if (health_view.network) {
    report.connectivity = health_view.network->connectivity;
    report.client_ports = health_view.network->client_ports;
  }
  report.reaches_control_nodes = health_view.nodes > 1;
  return report;
}

std::optional<ObserverReport> make_node_report(std::string observer, std::string region,
                                               const wire::ObserverHealthReport& health_view,
                                               std::int64_t age_ms) {
  auto report = make_observer_report(std::move(observer), std::move(region), health_view, age_ms);
  if (!report) return report;
  report->is_edge = report->reaches_control_nodes = false;
  // A name server without `observe.region` gives its name as its region.
  if (report->region != report->observer) return report;
  const auto location = health_view.network ? health_view.network->location : std::nullopt;
  report->is_located = location.has_value();
  if (location && !location->empty()) report->region = *location;
  return report;
}

}  // namespace meridian::control
