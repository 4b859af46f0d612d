#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "control-plane/health/judge.h"
#include "control-plane/health/poll.h"
#include "control-plane/leader/leadership.h"
#include "lib/health/mind.h"

namespace meridian::control {

// A region as its edges and the others report it to this node.
struct RegionHealth {
  std::string name;
  bool has_joined = false;             // any of its edges, also if it drains
  std::size_t edges = 0;               // that have joined and do not drain
  std::size_t reporting_edges = 0;     // of these: that have reported lately
  std::optional<bool> reaches_origin;  // nothing: no edge has asked one lately
  VoteTally count;                     // of the votes at this moment
};

// Counts the votes of the regions about each other, several times a second and on every node. While this node
// leads, it writes each change of a verdict to the log. So the next leader knows the votes already, and the
// verdicts from the log. On the log's loop; owns neither the log nor the reports.
class HealthController final : private ReportObserver {
 public:
  static constexpr std::int64_t kTickMs = 200;
  // After a report that finds a region ill or dead.
  static constexpr std::int64_t kSoonMs = 20;

  // `listen_ms`: how long a node that has just started only listens.
  HealthController(EventLoop& loop, ClusterLog& log, const LeaderElection& leadership, EdgeReports& reports,
                   std::int64_t listen_ms);
  ~HealthController();
  HealthController(const HealthController&) = delete;
  HealthController& operator=(const HealthController&) = delete;

  // Further observers: control nodes and name servers.
  void set_node_report_source(std::function<std::vector<ObserverReport>()> nodes) {
    nodes_ = std::move(nodes);
  }
  // One of them has found something.
  void on_probe_update();
  // The rules of the fleet's document. With nullopt, regions are not observed, and nothing is written.
  void set_rules(const std::optional<health::HealthCheckRules>& rules);
  bool is_enabled() const { return rules_.has_value(); }
  // The regions that edges belong to, by name.
  std::vector<RegionHealth> regions() const;
  // Verdicts that this node has written as the leader, by wire::RegionState.
  const std::array<std::uint64_t, 3>& verdicts_written() const { return verdicts_written_; }

 private:
  void on_report(const std::string& edge) override;
  std::vector<ObserverReport> collect_observer_reports() const;
  void tick();
  void append_verdict(const wire::Verdict& verdict);

  EventLoop& loop_;
  ClusterLog& log_;
  const LeaderElection& leadership_;
  EdgeReports& reports_;
  std::function<std::vector<ObserverReport>()> nodes_;
  std::optional<health::HealthCheckRules> rules_;
  HealthHysteresis hysteresis_;
  std::int64_t current_ms_ = 0;      // when the log was last current
  std::set<std::string> appending_;  // regions whose next verdict is on its way to the log
  std::array<std::uint64_t, 3> verdicts_written_ = {};
  Timer timer_;
  Timer soon_;
};

}  // namespace meridian::control
