#include "edge/server/admission_control_state.h"

#include <utility>
#include <vector>

#include "edge/limits/rate_limit.h"
#include "lib/wire/peer_headers.h"

namespace meridian::edge {

AdmissionControlState::AdmissionControlState(EventLoop& main_loop, const config::EdgeConfig& config,
                                             TieredCache& cache, Logger logger)
    : logger_(std::move(logger)),
      rate_limit_counters_(config.rate_limit_keys),
      resource_monitor_(main_loop, logger_,
                        {.held_bytes = [&cache] { return cache.ram().stats().bytes; },
                         .set_capacity = [&cache](std::uint64_t bytes) { cache.set_ram_capacity(bytes); }}) {}

// Counts are sent to the same addresses as peer requests, but on separate connections, so that they neither
// occupy a fetch's connection nor affect the circuit breaker.
void AdmissionControlState::configure(const SiteTable& sites) {
  resource_monitor_.configure(sites.config());
  std::vector<limits::RateLimitCounters::Peer> others;
  std::string peer_header;
  const PeerTable* const peers = sites.peers().get();
  if (peers != nullptr && limits::has_regional_limits(sites.config())) {
    peer_header =
        wire::serialize(wire::PeerRequestHeader{.edge = peers->self_name(), .region = peers->region()})
            .value_or("");
    for (const PeerEdge& edge : peers->edges()) {
      if (edge.region != peers->region()) continue;
      const upstream::UpstreamGroupOptions& options = edge.group->options();
      others.push_back({{edge.name, edge.until_ms != 0},
                        {.host = edge.address.ip(),
                         .port = edge.address.port(),
                         .tls = edge.group->tls_context(),
                         .server_name = options.tls_server_name,
                         .source = options.source}});
    }
  }
  if (const auto used = rate_limit_counters_.set_peers(std::move(others), std::move(peer_header)); !used)
    logger_.error("cannot send the counts of rate limits to other edges: " + used.error().context);
}

void AdmissionControlState::report_metrics(stats::MetricSink& to) const {
  rate_limit_counters_.report_metrics(to);
  resource_monitor_.report_metrics(to);
}

}  // namespace meridian::edge
