#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "config/schema/edge_config.h"
#include "edge/control/control_thread.h"
#include "edge/fleet/fleet_monitoring.h"
#include "edge/fleet/fleet_subscriptions.h"
#include "edge/fleet/pid_file.h"
#include "edge/fleet/status_report_builder.h"
#include "edge/health/fallback_verdicts.h"
#include "edge/health/outside_check_thread.h"
#include "edge/health/probed_edge_tracker.h"
#include "edge/peers/peer_table.h"
#include "edge/peers/region_outage_tracker.h"
#include "edge/sites/site_metric_series.h"
#include "edge/worker/health_probe_status.h"
#include "edge/worker/live_query_dispatcher.h"
#include "lib/base/logger.h"
#include "lib/probe/observer_thread.h"

namespace meridian::edge {

// The threads of an edge with `control`: the control thread, which follows the control plane and reports to
// it, and the observer and the outside checks, which probe other regions for those reports. Main thread only.
class FleetAgent {
 public:
  // The agent's dependencies. Everything referenced here must outlive the agent.
  struct Dependencies {
    PurgeIndex& purges;
    FleetSubscriptions& subscriptions;
    RegionOutageTracker& lost_regions;
    LiveQueryDispatcher& live_queries;
    HealthProbeStatus& probe_status;
    std::shared_ptr<PeerCredentials> credentials;  // nullptr unless the edge joins a cluster

    // These members supply the data for the status reports to the control plane. They are read on the control
    // thread.
    const WorkerCounters& counters;
    const SiteSeriesRegistry& site_series;
    const FleetConfigLoader& fleet_config;
    std::function<bool()> is_draining;
    std::function<std::int64_t()> stop_limit_ms;
    std::function<std::vector<wire::ObservedProblem>()> problems;
    std::string version;
    Logger logger;
    FleetMonitoring::Dependencies monitoring;
  };
  // Creates the agent and replays the journal into the purge index, so call it before any cache lookup.
  // `config` must have `control`. `is_upgrade` is true if the previous process is still running.
  [[nodiscard]] static Result<std::unique_ptr<FleetAgent>> create_and_replay_journal(
      const config::EdgeConfig& config, bool is_upgrade, const Dependencies& deps);
  ~FleetAgent() { stop(); }
  FleetAgent(const FleetAgent&) = delete;
  FleetAgent& operator=(const FleetAgent&) = delete;

  // Starts the control thread.
  void start() { control_->start(); }
  // Joins the threads and destroys the ControlThread, so stop the workers first. No other method may be
  // called afterwards.
  void stop();

  // Sets the edges of this region as the source of purges while the control plane is unreachable. `peers` may
  // be nullptr.
  void set_peers(const PeerTable* peers);
  // Starts, reconfigures or stops the health probes and outside checks that this edge sends to other regions.
  void configure_region_probes(const config::EdgeConfig& config);
  void set_admin_port(std::uint16_t port) { reports_.set_admin_port(port); }
  // Claims the PID file once this process is certain to serve.
  void claim_pid_file() { pid_file_.write_own_pid(); }

  std::shared_ptr<const limits::BlockList> blocks() const { return monitoring_.blocks(); }
  ControlThread& control_thread() { return *control_; }
  void report_metrics(stats::MetricSink& to) const;

 private:
  FleetAgent(const config::EdgeConfig& config, bool is_upgrade, const Dependencies& deps);
  probe::ObserverThread::Dependencies make_probe_thread_dependencies(const config::EdgeConfig& config,
                                                                     const Dependencies& deps);
  void populate_status_report(wire::EdgeStatusReport& report, const ControlLinkStatus& link);

  RegionOutageTracker& lost_regions_;
  PidFile pid_file_;
  FleetMonitoring monitoring_;
  probe::ObserverThread observer_;
  FallbackVerdicts fallback_verdicts_;
  ProbedEdgeTracker observed_edges_;
  OutsideCheckThread outside_checks_;
  StatusReportBuilder reports_;
  std::unique_ptr<ControlThread> control_;
};

}  // namespace meridian::edge
