#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/schema/dns_config.h"
#include "control-plane/dns/neighbour_discovery.h"
#include "lib/base/logger.h"
#include "lib/health/service_rank.h"
#include "lib/health/startup_health_check.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/loop/retried_writes.h"
#include "lib/probe/node_health_observer.h"
#include "lib/stats/registry.h"
#include "lib/verdicts/leader_verdict_filter.h"
#include "lib/verdicts/listed_addresses.h"
#include "lib/verdicts/local_health_verdicts.h"
#include "lib/verdicts/silent_region_fallback.h"
#include "lib/verdicts/unproven_addresses.h"
#include "lib/wire/name_server_report.h"

namespace meridian::name_server {

// Detects dead regions without the control plane's leader. Probes the regions, and counts the results with
// those of all observers that it hears: other name servers (its neighbours), the edges that answer its
// probes, and those whose reports the control nodes relay. Runs on the main loop.
//
// The neighbours come from `observe` in the configuration, or else from the control plane.
class RegionHealthMonitor {
 public:
  static constexpr std::int64_t kTickMs = 200;

  struct Dependencies {
    EventLoop& loop;
    std::function<bool()> is_leader_reachable;
    // Called with the effective health verdicts whenever they change.
    std::function<void(std::vector<wire::RegionHealthVerdict>)> changed;
    Logger logger;
    probe::ObserverPlatform platform = {};
    // Called when the next heartbeat should not wait. Optional.
    std::function<void()> on_heartbeat_needed = {};
    std::string name = {};  // replaces the host name in the default name of the observer
    // Called when is_zone_outdated() changes.
    std::function<void()> on_outdated_changed = [] {};
    std::shared_ptr<ControlNodeAddresses> control_nodes = nullptr;  // needed without `observe`
    // Called before each count; see EffectiveDrains::set_neighbours().
    std::function<void(std::optional<std::vector<wire::DrainState>>)> on_neighbour_drains = [](auto) {};
  };
  [[nodiscard]] static Result<std::unique_ptr<RegionHealthMonitor>> create(const config::DnsConfig& config,
                                                                           Dependencies deps);
  RegionHealthMonitor(const RegionHealthMonitor&) = delete;
  RegionHealthMonitor& operator=(const RegionHealthMonitor&) = delete;

  void set_fleet_config(const config::FleetConfig& fleet);
  void set_edges(std::vector<probe::ObservedEdge> edges) { observer_->set_edges(std::move(edges)); }
  void set_zone_version(const probe::ZoneVersion& zone) { observer_->set_zone_version(zone); }
  // Returns true if a neighbour has a later configuration, which the control plane does not deliver.
  bool is_zone_outdated() const { return is_zone_outdated_; }
  // Returns the reasons for which the name server answers differently than the configuration says.
  std::vector<std::string> impairments() const;
  // Adds an address at which the name server listens.
  void add_own_address(const SocketAddress& address);
  void set_leader_verdicts(std::vector<wire::RegionHealthVerdict> verdicts);
  // Takes the response of a control node to a heartbeat; see ControlHeartbeat::ReportCallback.
  void set_relayed_reports(std::size_t node, std::optional<std::vector<wire::RelayedReport>> reports);
  // Returns the effective health verdicts.
  std::vector<wire::RegionHealthVerdict> effective_health_verdicts() const;
  // Returns the regions that are dead by those verdicts, or whose addresses all fail.
  std::vector<std::string> regions_treated_as_dead() const;
  // Returns the regions that are ill or dead, or whose addresses all fail without a planned change.
  std::vector<std::string> failed_regions() const;
  // Returns this node's probe results for its heartbeat, or nullopt without `health`.
  std::optional<wire::NameServerHealthReport> health_report();
  // Runs the event loop until the first probes show which regions respond, for at most
  // StartupHealthCheck::kMaxWaitMs.
  void wait_for_first_probes();
  // Returns true if wait_for_first_probes() would return at once.
  bool may_answer_queries() const { return startup_.may_answer_queries(); }
  void report_metrics(stats::MetricSink& scrape) const;

 private:
  RegionHealthMonitor(const config::DnsConfig& config, Dependencies deps);
  [[nodiscard]] Result<void> load_saved_state();
  std::vector<verdicts::ObserverReport> collect_reports();
  void count_health_votes();
  void accept_leader_verdicts();
  void set_zone_outdated(bool is_outdated);
  void persist_ever_reachable_regions();
  void persist_unproven_addresses();
  std::size_t count_living_regions(const std::vector<wire::RegionHealthVerdict>& verdicts) const;
  bool does_leader_know_more() const;
  health::ServiceRank best_rank(const wire::RegionHealthVerdict& verdict) const;
  bool should_defer_to_leader() const;
  std::vector<wire::RegionHealthVerdict> verdicts_from_votes() const;
  void publish_verdicts();

  const config::DnsObserveConfig config_;
  const bool has_control_;
  const std::string folder_;  // directory for saved state; empty means that nothing is saved
  const std::shared_ptr<const OutboundAddressRules> reach_;
  const Dependencies deps_;
  std::unique_ptr<probe::GossipingHealthObserver> observer_;
  std::unique_ptr<NeighbourDiscovery> discovery_;  // nullptr if `observe` lists the neighbours statically

  // Region names from the fleet configuration; empty if it has no `health`.
  std::vector<std::string> regions_;
  verdicts::AddressesByRegion addresses_;
  verdicts::AddressesByRegion probed_addresses_;  // without the regions that are probed at their edges
  struct Relay {
    std::optional<std::vector<wire::RelayedReport>> reports;
    std::int64_t received_ms = 0;
  };
  std::map<std::size_t, Relay> relays_;  // the last response of each control node
  verdicts::LeaderVerdictFilter leader_;
  verdicts::LocalHealthVerdicts own_;
  verdicts::UnprovenAddresses unproven_;
  verdicts::SilentRegionFallback fallback_;
  // Regions expected to respond to this node's probes. With a control plane, these are the regions that have
  // ever responded; otherwise all regions that have addresses.
  std::set<std::string> expected_;
  // No firewall against this node is needed to explain why these regions do not answer it.
  std::set<std::string> unreached_by_all_;
  health::StartupHealthCheck startup_;
  bool has_started_ = false;
  bool is_zone_outdated_ = false;
  bool is_isolated_ = false;  // if so, the silence of a region at startup proves nothing
  bool is_waiting_ = false;   // true while wait_for_first_probes() runs the loop

  std::vector<wire::RegionHealthVerdict> published_verdicts_;
  std::vector<wire::RegionHealthVerdict> saved_verdicts_;
  std::set<std::string> saved_unproven_;
  RetriedWrites writes_{deps_.loop, deps_.logger};
  Timer timer_;
};

}  // namespace meridian::name_server
