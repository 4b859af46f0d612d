#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/wire/name_server_report.h"
#include "lib/wire/verdict.h"

namespace meridian::verdicts {

// The recent probe results of one health observer.
struct ObserverReport {
  std::string observer;
  std::string region;
  // Whether the observer's own network works: true if it reaches an origin or several control nodes; nullopt
  // if unknown.
  std::optional<bool> has_external_connectivity;
  bool is_late = false;  // the observer's next report is overdue
  std::vector<wire::HealthObservation> observations;
  // True for an edge, whose reports prove that its region is alive. A control node or name server may outlive
  // the edges of its region.
  bool is_edge = true;
  // The observer's measurement of its own network; nullopt from an older release.
  std::optional<wire::ByFamily<wire::Connectivity>> connectivity = {};
  bool is_located = true;                          // false for a name server that may be inside any region
  bool reaches_control_nodes = false;              // true for an edge that reaches more than one
  std::vector<wire::PortPaths> client_ports = {};  // see wire::ObserverNetwork
  wire::ByFamily<std::string> client_addresses = {};
  bool has_lost_fetches = false;        // true for an edge that gets no responses from origins
  wire::ByFamily<bool> is_closed = {};  // see wire::ObserverNetwork
  std::int64_t age_ms = 0;
  bool is_merely_lossy = false, is_overloaded = false;  // see wire::ObserverNetwork
};

// A probe result for one region, together with the observer that reported it.
struct ProbeResultWithObserver {
  const ObserverReport* report;
  const wire::HealthObservation* observation;

  bool is_inside() const { return report->region == observation->region; }
};

// Returns true if probe results that were received `age_ms` ago are too old to count.
bool has_expired(const wire::ObserverHealthReport& health_view, std::int64_t age_ms);
// Builds an observer report, or returns nullopt if the results have expired.
std::optional<ObserverReport> make_observer_report(std::string observer, std::string region,
                                                   const wire::ObserverHealthReport& health_view,
                                                   std::int64_t age_ms);
// Does the same for a control node or name server.
std::optional<ObserverReport> make_node_report(std::string observer, std::string region,
                                               const wire::ObserverHealthReport& health_view,
                                               std::int64_t age_ms);

// Adds the relayed reports that are not too old. They were received `delay_ms` ago, and become late
// together when the next ones are overdue.
void append_relayed_reports(const std::vector<wire::RelayedReport>& relayed, std::int64_t delay_ms,
                            std::vector<ObserverReport>& to);
// A report may arrive by several paths. Keeps the best one of each observer, at the position of its first.
void merge_reports_by_observer(std::vector<ObserverReport>& reports);

}  // namespace meridian::verdicts
