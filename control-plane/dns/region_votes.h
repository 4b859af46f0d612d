#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/dns_config.h"
#include "control-plane/dns/neighbour_discovery.h"
#include "control-plane/health/fault_arbiter.h"
#include "control-plane/health/own_verdicts.h"
#include "lib/health/startup_check.h"
#include "lib/net/event_loop.h"
#include "lib/probe/node_observer.h"
#include "lib/stats/registry.h"

namespace meridian::name_server {

// Observes the regions together with the neighbours, and finds dead ones without the leader. On the main
// loop. Without `observe` in the configuration, the neighbours come from the control plane.
class RegionHealthMonitor {
 public:
  static constexpr std::int64_t kTickMs = 200;

  struct Dependencies {
    EventLoop& loop;
    std::function<bool()> is_leader_reachable;
    // Called with the verdicts in force whenever they change.
    std::function<void(std::vector<wire::Verdict>)> changed;
    std::function<void(const std::string&)> say;
  };
  [[nodiscard]] static Result<std::unique_ptr<RegionHealthMonitor>> create(const config::DnsConfig& config,
                                                                           Dependencies deps);
  RegionHealthMonitor(const RegionHealthMonitor&) = delete;
  RegionHealthMonitor& operator=(const RegionHealthMonitor&) = delete;

  void set_fleet_config(const config::FleetConfig& fleet);
  void set_edges(std::vector<probe::ObservedEdge> edges) { observer_->set_edges(std::move(edges)); }
  void set_leader_verdicts(std::vector<wire::Verdict> verdicts);
  // The verdicts in force.
  std::vector<wire::Verdict> verdicts() const;
  // Runs the loop until the first probes show which regions answer, at most for StartupCheck::kMostWaitMs.
  void wait_for_first_probes();
  void report_metrics(stats::MetricSink& scrape) const;

 private:
  RegionHealthMonitor(const config::DnsConfig& config, Dependencies deps);
  [[nodiscard]] Result<void> load_saved_state();
  void count_votes();
  void persist_reached_regions();
  bool defers_to_leader() const;
  std::vector<wire::Verdict> counted_verdicts() const;
  void publish_verdicts();

  const config::DnsObserveConfig config_;
  const bool has_control_;
  const std::string folder_;  // empty: nothing is kept
  const std::shared_ptr<const OutboundAddressRules> reach_;
  const Dependencies deps_;
  std::unique_ptr<probe::NodeObserver> observer_;
  std::unique_ptr<NeighbourDiscovery> discovery_;  // nullptr: `observe` lists the neighbours
  std::vector<std::string> regions_;               // of the fleet's document; none: it has no `health`
  control::RegionAddresses addresses_;
  std::vector<wire::Verdict> leader_verdicts_;
  control::LocalHealthVerdicts own_;
  // The regions that should answer this node: with `control` those that ever have, else all with addresses.
  std::set<std::string> expected_;
  health::StartupCheck startup_;
  bool has_started_ = false;
  bool is_waiting_ = false;  // in await_first_count()
  bool is_alone_ = true;     // no neighbour took part in the last count
  // The regions on which this node's verdict has come into force. It stays in force when the leader returns.
  std::set<std::string> decided_;
  std::vector<wire::Verdict> published_verdicts_;
  std::vector<wire::Verdict> saved_verdicts_;
  Timer timer_;
};

}  // namespace meridian::name_server
