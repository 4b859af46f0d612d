#include "edge/worker/probe_responder.h"

#include <algorithm>
#include <string>
#include <utility>

#include "config/derived/probed_sites.h"
#include "edge/control/control_thread.h"
#include "edge/worker/client_loss_sampler.h"

namespace meridian::edge {
namespace {

std::optional<probe::HostFilter> filter_of_served_hosts(const config::EdgeConfig& config) {
  if (config.sites.empty() && !config.has_fleet_sites) return std::nullopt;
  probe::HostFilter hosts;
  for (const config::SiteConfig& site : config.sites) {
    for (const config::HostPattern& host : site.hosts) {
      // A wildcard in the edge's own file may stand for hosts that the name servers' file lists one by one.
      if (!config.has_fleet_sites && host.kind != config::HostPattern::Kind::kExact) {
        hosts.add_all_patterns();
        return hosts;
      }
      hosts.add(config::host_pattern_text(host));
    }
  }
  return hosts;
}

// After a failover no client gets errors here, so an observer that has restarted would not check those sites.
void add_failed_over_sites(const SiteTable& sites, const FleetState& fleet, std::vector<std::uint64_t>& to) {
  const auto own = fleet.regions.find(sites.config().region);
  if (own == fleet.regions.end()) return;
  for (const wire::AddressFault& fault : own->second.verdict.faults) {
    const Site* const site = sites.find_by_name(fault.site);
    if (site == nullptr || site->config.hosts.empty()) continue;
    const std::uint64_t hash = config::site_host_hash(site->config.hosts.front());
    if (to.size() < wire::EdgeHealthHeader::kMaxSites && std::ranges::count(to, hash) == 0)
      to.push_back(hash);
  }
}

}  // namespace

void ProbeResponder::respond(http::Exchange& exchange, LoopContext& context, HealthProbeStatus* status,
                             const FleetHealthTracker* fleet) {
  if (const std::shared_ptr<const SiteTable> table = context.current_site_view()->table;
      table != table_.lock()) {
    table_ = table;
    hosts_ = filter_of_served_hosts(table->config());
  }
  const std::int64_t now_ms = exchange.loop().now_ms();
  const http::Field* const agent = exchange.request().fields.find("User-Agent");
  if (status != nullptr && agent != nullptr &&
      probe::is_probe_from_other_region(exchange.request().path, agent->value))
    status->record_probe_by_edge(client_family(exchange.local_address()),
                                 agent->value.ends_with(probe::kServingObserverMark), now_ms);
  wire::EdgeHealthHeader condition =
      status != nullptr ? status->current_edge_health(now_ms) : wire::EdgeHealthHeader();
  if (fleet != nullptr)
    add_failed_over_sites(*context.current_site_view()->table, *fleet->state(), condition.failing_sites);
  condition.is_detached = context.control_thread() == nullptr || !context.control_thread()->is_caught_up();
  // Alt-Svc tells the observer to probe the UDP port too.
  std::string fields;
  context.alt_svc().append_header(exchange.local_address(), exchange.request().authority, now_ms, fields);
  probe::answer_health_probe(exchange, condition, hosts_ ? &*hosts_ : nullptr,
                             status != nullptr ? status->view() : "", std::move(fields));
}

}  // namespace meridian::edge
