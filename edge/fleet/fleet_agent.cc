#include "edge/fleet/fleet_agent.h"

#include <utility>
#include <vector>

#include "edge/fleet/control_report.h"
#include "edge/health/cut_sight.h"
#include "edge/health/observer_settings.h"
#include "lib/wire/hop.h"

namespace meridian::edge {

FleetAgent::FleetAgent(const config::EdgeConfig& config, bool is_upgrade, const Parts& parts)
    : lost_regions_(parts.lost_regions),
      pid_file_(config.control->data_folder + "/running", is_upgrade),
      observer_(observer_parts(config, parts)),
      observed_edges_(
          [this](std::vector<probe::ObservedEdge> edges) { observer_.use_edges(std::move(edges)); }),
      reports_(config,
               {.version = parts.version,
                .started_ms = system_clock().wall_ms(),
                .follows_crash = pid_file_.follows_crash()},
               {.counters = parts.counters,
                .fleet_config = parts.fleet_config,
                .observer = observer_,
                .has_steering_map = parts.subscriptions.has_steering_map(),
                .is_draining = parts.is_draining}) {}

probe::ObserverThread::Parts FleetAgent::observer_parts(const config::EdgeConfig& config,
                                                        const Parts& parts) {
  return {.program = "meridian-edge",
          .self = edge_name(config),
          .lost_requests = [&counters = parts.counters] { return lost_requests(counters.sheets()); },
          .changed = [this] { control_->report_soon(); },
          .say = parts.say,
          .looked =
              [this, partition = CutSight()](const std::vector<probe::Observer::Seen>& seen) mutable {
                if (partition.ends(seen)) lost_regions_.doubt();
              }};
}

Result<std::unique_ptr<FleetAgent>> FleetAgent::open(const config::EdgeConfig& config, bool is_upgrade,
                                                     const Parts& parts) {
  auto agent = std::unique_ptr<FleetAgent>(new FleetAgent(config, is_upgrade, parts));
  std::vector<ControlSubscriber*> subscribers = {&agent->observed_edges_, &parts.lost_regions};
  for (ControlSubscriber* const subscriber : parts.subscriptions.subscribers())
    subscribers.push_back(subscriber);
  auto control = ControlThread::open(
      {.config = *config.control,
       .edge_name = edge_name(config),
       .index = parts.purges,
       .has_lasting_tiers = config.cache.ssd || config.cache.memcached,
       .fill_report = [self = agent.get()](wire::Report& report,
                                           const LinkStatus& link) { self->fill_report(report, link); },
       .say = parts.say,
       .subscribers = std::move(subscribers),
       .credentials = parts.credentials,
       .on_credentials = [&subscriptions =
                              parts.subscriptions] { subscriptions.notify_credentials_changed(); },
       .requests = &parts.live_queries,
       .count_sites = [&series = parts.site_series] { return site_totals(series); }});
  if (!control) return Failure(control.error());
  agent->control_ = *std::move(control);
  // The region may have been declared dead while this edge was down. This does not apply to the first start,
  // which has no fleet configuration and thus no `health`, nor to an upgrade, which has no downtime.
  if (config.health && !is_upgrade) parts.lost_regions.doubt();
  return agent;
}

void FleetAgent::stop() {
  // The observer calls the control thread, so it stops first.
  observer_.stop();
  control_.reset();
}

void FleetAgent::fill_report(wire::Report& report, const LinkStatus& link) {
  // Verdicts arrive on the event stream, so they are up to date as of its last message.
  if (link.is_up) lost_regions_.settle(system_clock().mono_ms() - link.silent_ms);
  reports_.fill(report);
}

void FleetAgent::use_peers(const PeerTable* peers) {
  std::vector<Neighbour> neighbours;
  std::string hop;
  SocketAddress self;
  std::shared_ptr<TlsClientContext> tls;
  if (peers != nullptr) {
    for (const OtherEdge& edge : peers->edges()) {
      if (edge.region != peers->region() || edge.until_ms != 0) continue;
      neighbours.push_back({edge.group->options().tls_server_name, edge.address});
      tls = edge.group->tls();
    }
    for (const config::PeerConfig& member : peers->config().members) {
      if (member.name == peers->self()) self = member.address;
    }
    hop = wire::serialize(wire::HopAsk{.edge = peers->self(), .region = peers->region()}).value_or("");
  }
  control_->use_neighbours(std::move(neighbours), self, std::move(hop), std::move(tls));
}

void FleetAgent::configure_observer(const config::EdgeConfig& config) {
  observer_.use(observer_settings(config));
}

void FleetAgent::report(stats::Scrape& to) const {
  control_->report(to);
  report_seen(observer_.seen().value_or(std::vector<probe::Observer::Seen>()), to);
}

}  // namespace meridian::edge
