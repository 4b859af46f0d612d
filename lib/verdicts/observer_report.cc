#include "lib/verdicts/observer_report.h"

#include <map>
#include <tuple>
#include <utility>

namespace meridian::verdicts {
namespace {

// Allowance for network delay and busy machines.
constexpr std::int64_t kReportGraceMs = 300;
constexpr std::int64_t kRelayIntervalMs = 1000;  // of heartbeats

}  // namespace

bool has_expired(const wire::ObserverHealthReport& health_view, std::int64_t age_ms) {
  return age_ms > 3 * static_cast<std::int64_t>(health_view.next_report_within_ms) + kReportGraceMs;
}

std::optional<ObserverReport> make_observer_report(std::string observer, std::string region,
                                                   const wire::ObserverHealthReport& health_view,
                                                   std::int64_t age_ms) {
  const auto again_ms = static_cast<std::int64_t>(health_view.next_report_within_ms);
  if (has_expired(health_view, age_ms)) return std::nullopt;
  ObserverReport report;
  report.observer = std::move(observer);
  report.region = std::move(region);
  // Treat the edge as connected if it reaches several control nodes or an origin. A single control node
  // proves little, because it may be colocated with the edge.
  report.has_external_connectivity = health_view.nodes > 1 ? std::optional(true) : health_view.reaches_origin;
  report.is_late = age_ms > again_ms + kReportGraceMs;
  report.has_lost_fetches = health_view.has_lost_fetches();
  report.age_ms = age_ms;
  report.observations = health_view.regions;
  if (health_view.network) {
    report.connectivity = health_view.network->connectivity;
    report.client_ports = health_view.network->client_ports;
    report.client_addresses = health_view.network->client_addresses;
    report.is_closed = health_view.network->is_closed;
    report.is_merely_lossy = health_view.network->is_merely_lossy;
    report.is_overloaded = health_view.network->is_overloaded;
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

void append_relayed_reports(const std::vector<wire::RelayedReport>& relayed, std::int64_t delay_ms,
                            std::vector<ObserverReport>& to) {
  for (const wire::RelayedReport& each : relayed) {
    if (has_expired(each.view, delay_ms)) continue;
    auto report = (each.is_edge ? make_observer_report : make_node_report)(
        each.observer, each.region, each.view, static_cast<std::int64_t>(each.age_ms));
    if (!report) continue;
    report->is_late = report->is_late || delay_ms > kRelayIntervalMs + kReportGraceMs;
    report->age_ms += delay_ms;
    to.push_back(*std::move(report));
  }
}

void merge_reports_by_observer(std::vector<ObserverReport>& reports) {
  const auto rank = [](const ObserverReport& each) { return std::tuple(each.is_late, each.age_ms); };
  std::map<std::string, std::size_t> positions;
  for (ObserverReport& report : std::exchange(reports, {})) {
    const auto [known, is_new] = positions.try_emplace(report.observer, reports.size());
    if (is_new)
      reports.push_back(std::move(report));
    else if (rank(report) < rank(reports[known->second]))
      reports[known->second] = std::move(report);
  }
}

}  // namespace meridian::verdicts
