#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/schema/control_config.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/observer/health_probe_settings.h"
#include "control-plane/observer/node_observer_reports.h"
#include "lib/base/logger.h"
#include "lib/stats/registry.h"

namespace meridian::control {

// Runs this control node's health probes of regions, and exchanges observations with other control nodes and
// name servers. Runs on the log's event loop.
class NodeHealthObserver final : private LogObserver {
 public:
  struct Dependencies {
    EventLoop& loop;
    ClusterLog& log;
    // Restricts the IP addresses to which this node may send health probes.
    std::shared_ptr<const OutboundAddressRules> reach;
    std::function<void()> on_update;
    Logger logger;
  };
  // Creates the observer. Requires `config.observe` to be set.
  [[nodiscard]] static Result<std::unique_ptr<NodeHealthObserver>> create(const config::ControlConfig& config,
                                                                          Dependencies parts);
  ~NodeHealthObserver();
  NodeHealthObserver(const NodeHealthObserver&) = delete;
  NodeHealthObserver& operator=(const NodeHealthObserver&) = delete;

  void set_health_settings(const std::optional<HealthProbeSettings>& settings) {
    control::configure_health_observer(settings, parts_.reach, *observer_);
  }
  // Reports, as metrics, whether each neighbouring observer is reachable.
  void report_metrics(stats::MetricSink& scrape) const;
  std::vector<verdicts::ObserverReport> observer_reports() {
    return collect_node_observer_reports(*observer_);
  }

 private:
  explicit NodeHealthObserver(Dependencies parts);
  void on_entries_applied(const std::shared_ptr<const ClusterState>& state,
                          std::span<const LogEntry> entries) override;
  void on_state_reloaded(const std::shared_ptr<const ClusterState>& state) override {
    update_probed_edges(*state);
  }
  void update_probed_edges(const ClusterState& state);

  const Dependencies parts_;
  std::unique_ptr<probe::GossipingHealthObserver> observer_;
};

}  // namespace meridian::control
