#include "edge/fleet/fleet_agent.h"

#include <utility>
#include <vector>

#include "edge/fleet/control_report.h"
#include "edge/health/observer_settings.h"
#include "edge/health/partition_detector.h"
#include "lib/wire/peer_headers.h"

namespace meridian::edge {

FleetAgent::FleetAgent(const config::EdgeConfig& config, bool is_upgrade, const Dependencies& deps)
    : lost_regions_(deps.lost_regions),
      pid_file_(config.control->data_folder + "/running", is_upgrade),
      monitoring_(deps.monitoring, config.control->data_folder, deps.logger),
      observer_(make_probe_thread_dependencies(config, deps)),
      fallback_verdicts_(edge_name(config), observer_, deps.subscriptions.health()),
      observed_edges_(
          [this](std::vector<probe::ObservedEdge> edges) { observer_.set_edges(std::move(edges)); }),
      outside_checks_({.fleet = deps.subscriptions.health(),
                       .is_rolling_out = [&fleet = deps.subscriptions] { return fleet.is_rolling_out(); },
                       .logger = deps.logger}),
      reports_(config,
               {.version = deps.version,
                .started_ms = system_clock().wall_ms(),
                .follows_crash = pid_file_.did_previous_process_crash()},
               {.counters = deps.counters,
                .fleet_config = deps.fleet_config,
                .observer = observer_,
                .has_steering_map = deps.subscriptions.has_steering_map(),
                .is_draining = deps.is_draining,
                .stop_limit_ms = deps.stop_limit_ms,
                .problems = deps.problems}) {}

probe::ObserverThread::Dependencies FleetAgent::make_probe_thread_dependencies(
    const config::EdgeConfig& config, const Dependencies& deps) {
  return {
      .program = "meridian-edge",
      .self = edge_name(config),
      .lost_requests = [&counters =
                            deps.counters] { return failed_cross_region_requests(counters.all_counters()); },
      .changed =
          [this, &status = deps.probe_status] {
            status.set_isolation(observer_.isolation());
            lost_regions_.apply_own_probes(observer_.health_view().value_or(wire::ObserverHealthReport()));
            control_->schedule_status_report();
          },
      .logger = deps.logger,
      .on_results =
          [this, partition = PartitionDetector()](
              const std::vector<probe::RegionHealthObserver::RegionStatus>& seen) mutable {
            if (partition.check_partition_ended(seen)) lost_regions_.mark_region_health_outdated();
          },
      .client_traffic =
          [&counters = deps.counters, &status = deps.probe_status, &fleet = deps.subscriptions.health(),
           self = edge_name(config)] {
            health::ClientTraffic traffic = counters.client_loss().totals();
            add_client_requests(counters.all_counters(), traffic);
            const OriginRequestCounts fetches = sum_origin_request_counts(counters.all_counters());
            traffic.origin_answers = fetches.answers;
            traffic.origin_failures = fetches.failures;
            traffic.is_probed_by_edges = status.probed_families(system_clock().mono_ms());
            traffic.is_probed_by_serving_edge = status.is_probed_by_serving_edge(system_clock().mono_ms());
            traffic.is_drained = fleet.state()->is_drained(self);
            return traffic;
          },
      .on_public_view = [&status = deps.probe_status](const std::string& line) { status.set_view(line); }};
}

Result<std::unique_ptr<FleetAgent>> FleetAgent::create_and_replay_journal(const config::EdgeConfig& config,
                                                                          bool is_upgrade,
                                                                          const Dependencies& deps) {
  auto agent = std::unique_ptr<FleetAgent>(new FleetAgent(config, is_upgrade, deps));
  std::vector<ControlSubscriber*> subscribers = {&agent->observed_edges_, &deps.lost_regions};
  for (ControlSubscriber* const subscriber : deps.subscriptions.subscribers())
    subscribers.push_back(subscriber);
  auto control = ControlThread::create(
      {.config = *config.control,
       .edge_name = edge_name(config),
       .index = deps.purges,
       .has_persistent_tiers = config.cache.ssd || config.cache.memcached,
       .fill_report = [self = agent.get()](
                          wire::EdgeStatusReport& report,
                          const ControlLinkStatus& link) { self->populate_status_report(report, link); },
       .logger = deps.logger,
       .subscribers = std::move(subscribers),
       .credentials = deps.credentials,
       .on_credentials = [&subscriptions =
                              deps.subscriptions] { subscriptions.notify_credentials_changed(); },
       .on_expelled = [&subscriptions =
                           deps.subscriptions](bool is_expelled) { subscriptions.set_expelled(is_expelled); },
       .requests = &deps.live_queries,
       .count_sites = [&series = deps.site_series] { return site_traffic_totals(series); },
       .monitoring = &agent->monitoring_,
       .started_ms = agent->reports_.started_ms(),
       .on_status =
           [&verdicts = agent->fallback_verdicts_](const ControlLinkStatus& link) {
             verdicts.update(link.is_up && link.is_node_current, system_clock().mono_ms());
           }});
  if (!control) return Failure(control.error());
  agent->control_ = *std::move(control);
  // Treat the health verdicts loaded from disk as uncertain, because this region may have been declared dead
  // while the edge was down. Skip this after an upgrade, which has no downtime. At the very first start,
  // `health` is not set yet.
  if (config.health && !is_upgrade) deps.lost_regions.mark_region_health_outdated();
  return agent;
}

void FleetAgent::stop() {
  // The observer calls the control thread, so it stops first.
  observer_.stop();
  outside_checks_.stop();
  control_.reset();
}

void FleetAgent::populate_status_report(wire::EdgeStatusReport& report, const ControlLinkStatus& link) {
  // Verdicts arrive on the event stream, so they are up to date as of its last message.
  if (link.is_up) lost_regions_.mark_region_health_up_to_date(system_clock().mono_ms() - link.silent_ms);
  reports_.populate_report(report);
  outside_checks_.add_results_to(report);
}

void FleetAgent::set_peers(const PeerTable* peers) {
  std::vector<NeighbourEdge> neighbours;
  std::string peer_header;
  SocketAddress self;
  std::shared_ptr<TlsClientContext> tls;
  if (peers != nullptr) {
    for (const PeerEdge& edge : peers->edges()) {
      if (edge.region != peers->region() || edge.until_ms != 0) continue;
      neighbours.push_back({edge.group->options().tls_server_name, edge.address});
      tls = edge.group->tls_context();
    }
    for (const config::PeerConfig& member : peers->config().members) {
      if (member.name == peers->self_name()) self = member.address;
    }
    peer_header =
        wire::serialize(wire::PeerRequestHeader{.edge = peers->self_name(), .region = peers->region()})
            .value_or("");
  }
  control_->set_neighbours(std::move(neighbours), self, std::move(peer_header), std::move(tls));
}

void FleetAgent::configure_region_probes(const config::EdgeConfig& config) {
  std::optional<probe::ObserverThread::Settings> settings = make_region_probe_settings(config);
  if (settings) fallback_verdicts_.set_probe_interval(settings->rules.interval_ms);
  observer_.configure(std::move(settings));
  outside_checks_.configure(make_outside_check_setup(config, edge_name(config)));
}

void FleetAgent::report_metrics(stats::MetricSink& to) const {
  control_->report_metrics(to);
  outside_checks_.report_metrics(to);
  report_probe_metrics(
      observer_.region_statuses().value_or(std::vector<probe::RegionHealthObserver::RegionStatus>()), to);
}

}  // namespace meridian::edge
