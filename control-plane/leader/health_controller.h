#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "control-plane/leader/leader_election.h"
#include "control-plane/leader/name_server_votes.h"
#include "lib/health/probe_state.h"
#include "lib/verdicts/health_hysteresis.h"
#include "lib/verdicts/health_vote_counter.h"
#include "lib/wire/name_server_report.h"

namespace meridian::control {

// The health of a region, as reported to this node by its own edges and by other regions.
struct RegionHealth {
  std::string name;
  bool has_joined = false;          // at least one edge has joined, even if it is draining
  bool is_judged = false;           // an edge has joined, or DNS may send clients to the region
  std::size_t edges = 0;            // number of edges that have joined and are not draining
  std::size_t reporting_edges = 0;  // number of serving edges that have reported recently

  // Whether the region's edges reach an origin; nullopt if none has tried recently.
  std::optional<bool> reaches_origin;
  verdicts::VoteTally count;    // current tally of the health votes
  bool do_probes_fail = false;  // those of any observer, whoever is at fault
  verdicts::ClientPorts client_ports;
  std::map<std::string, verdicts::ClientPorts> client_ports_by_address;
};

// Tallies the regions' health votes on each other, several times a second. Only the leader appends changed
// verdicts to the log. Every node tallies, though, so that a new leader can take over at once: it already has
// the votes, and reads the current verdicts from the log. Runs on the log's event loop; owns neither the log
// nor the reports.
class HealthController final : private EdgeReportObserver {
 public:
  static constexpr std::int64_t kTickMs = 200;
  // Delay before the votes are recounted after a report of an ill or dead region.
  static constexpr std::int64_t kSoonMs = 20;

  // `warmup_ms` is the warm-up period after startup, during which no verdict changes.
  HealthController(EventLoop& loop, ClusterLog& log, const LeaderElection& leadership, EdgeReports& reports,
                   std::int64_t warmup_ms);
  ~HealthController();
  HealthController(const HealthController&) = delete;
  HealthController& operator=(const HealthController&) = delete;

  // Sets the source of probe results from observers other than edges: control nodes and name servers.
  void set_non_edge_report_source(std::function<std::vector<verdicts::ObserverReport>()> nodes) {
    nodes_ = std::move(nodes);
  }
  // Records the probe results in the heartbeat of a name server that is entitled to vote.
  void record_name_server_report(wire::NameServerHealthReport report, std::int64_t sent_ms);
  // Sets the regions to which DNS may send clients. They get verdicts even if no edge has joined them.
  void set_listed_regions(std::vector<std::string> regions) { listed_ = std::move(regions); }
  // Schedules a recount. Call when a control node or name server has new probe results.
  void on_probe_update();
  // Sets the health rules from the fleet configuration. nullopt disables health checking and the writing of
  // verdicts.
  void set_rules(const std::optional<health::HealthCheckRules>& rules);
  bool is_enabled() const { return rules_.has_value(); }
  health::HealthCheckRules rules() const { return rules_.value_or(health::HealthCheckRules()); }
  // Returns the verdicts to show. While the log accepts no entries, they include the changes that this node
  // would write, because the name servers act on the same votes.
  const RegionVerdicts& verdicts() const;
  // Returns the health of every region that has edges or is listed, sorted by name.
  std::vector<RegionHealth> health_by_region() const;
  // Returns true if this node has just started, and the votes do not confirm a failure that the log has.
  bool has_unconfirmed_verdict() const;
  // Returns the current reports of the other observers, for the response to a name server's heartbeat.
  std::vector<wire::RelayedReport> reports_to_relay(std::string_view name_server) const;
  // Returns how many verdicts this node has written as leader, indexed by wire::RegionHealthState.
  const std::array<std::uint64_t, 3>& verdicts_written() const { return verdicts_written_; }

 private:
  void on_report(const std::string& edge) override;
  std::vector<wire::RelayedReport> received_reports() const;
  std::vector<verdicts::ObserverReport> collect_observer_reports() const;
  void recount_health_votes();
  std::vector<std::string> regions_without_edges() const;
  void append_verdict(const wire::RegionHealthVerdict& verdict);

  EventLoop& loop_;
  ClusterLog& log_;
  const LeaderElection& leadership_;
  EdgeReports& reports_;
  std::function<std::vector<verdicts::ObserverReport>()> nodes_;
  std::optional<health::HealthCheckRules> rules_;
  NameServerVotes name_servers_;
  std::vector<std::string> listed_;
  std::optional<std::int64_t> without_edges_ms_;  // last time at which the whole fleet had no edge
  verdicts::HealthHysteresis hysteresis_;
  std::int64_t current_ms_ = 0;        // last time that this node's log was up to date
  std::set<std::string> unconfirmed_;  // regions whose votes are inconclusive, or better than their verdicts
  std::optional<RegionVerdicts> unlogged_;  // set while the log accepts no entries
  std::set<std::string> appending_;         // regions with a verdict append in flight
  std::array<std::uint64_t, 3> verdicts_written_ = {};
  Timer timer_;
  Timer soon_;
};

}  // namespace meridian::control
