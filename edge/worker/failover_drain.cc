#include "edge/worker/failover_drain.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "edge/health/health_status.h"
#include "lib/net/routed_network.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kVerdictCheckMs = 1000;
constexpr std::int64_t kWebSocketGraceMs = 3'600'000;  // before the GOAWAY on a connection that carries one

}  // namespace

FailoverDrain::FailoverDrain(LoopContext& context, const FleetHealthTracker& fleet, HealthProbeStatus& probes,
                             const WorkerConnections& connections)
    : context_(context),
      fleet_(fleet),
      probes_(probes),
      connections_(connections),
      timer_(context.loop(), [this] { check_verdict(); }) {
  start();
}

void FailoverDrain::start() {
  if (!timer_.is_armed()) timer_.arm(kVerdictCheckMs);
}

void FailoverDrain::check_verdict() {
  const SiteTable& sites = *context_.current_site_view()->table;
  if (!sites.config().has_fleet_sites) return;
  start();
  const auto fleet = fleet_.state();
  const auto own = fleet->regions.find(sites.config().region);
  if (own == fleet->regions.end()) return;
  const wire::RegionHealthVerdict& verdict = own->second.verdict;
  const std::int64_t now_ms = context_.loop().now_ms(), wait_ms = sites.config().dns_ttl_ms + kVerdictCheckMs;
  const HealthStatus status = health_status(sites.config(), *fleet, {});
  // An edge that has lost the other regions may hear no verdict.
  const bool is_drained = is_failing_unobserved(sites.config(), now_ms) || probes_.is_stranded() ||
                          status == HealthStatus::kRegionDrained || status == HealthStatus::kEdgeDraining;
  if (std::exchange(is_drained_, is_drained) != is_drained || verdict.state != verdict_.state ||
      !wire::are_same_faults(verdict.faults, verdict_.faults)) {
    verdict_ = verdict;
    changed_ms_ = now_ms;
    const bool is_failing = verdict.state == wire::RegionHealthState::kDead || !verdict.faults.empty();
    next_round_ms_ = is_failing || is_drained ? std::min(next_round_ms_, now_ms + wait_ms) : INT64_MAX;
  }
  // A firewall that blocks new connections may let the open ones continue.
  if (now_ms < next_round_ms_ || !(is_drained || probes_.is_probed_by_edges(now_ms))) return;
  next_round_ms_ = now_ms + std::max(wait_ms, now_ms - changed_ms_) / 4;
  drain_connections(sites, *fleet);
}

// Returns true while no other region's probes arrive, and the requests of the open connections keep failing.
bool FailoverDrain::is_failing_unobserved(const config::EdgeConfig& config, std::int64_t now_ms) {
  constexpr std::int64_t kMaxPauseMs = 10'000;
  if (!config.health || config.fleet_regions.size() < 2 || probes_.is_probed_by_edges(now_ms)) return false;
  if (!probes_.current_edge_health(now_ms).failing_sites.empty()) failing_until_ms_ = now_ms + kMaxPauseMs;
  return now_ms < failing_until_ms_;
}

void FailoverDrain::drain_connections(const SiteTable& sites, const FleetState& fleet) {
  std::map<std::uint32_t, const config::SiteConfig*> faulty_sites;  // by WorkerConnection::site_id()
  for (const wire::AddressFault& fault : verdict_.faults) {
    if (const Site* const site = sites.find_by_name(fault.site)) faulty_sites[site->id] = &site->config;
  }
  std::map<std::pair<std::string, const config::SiteConfig*>, bool> decisions;
  for (const auto& [connection, owned] : connections_) {
    if (owned.is_peer) continue;
    const Stream* const stream = connection->tcp_stream();
    const std::string address = stream == nullptr ? "" : extract_embedded_ipv4(stream->local_address()).ip();
    const config::SiteConfig* const site = faulty_sites[owned.site_id()];
    const auto [decision, is_new] = decisions.try_emplace({address, site});
    if (is_new) decision->second = has_failed_over(sites.config(), fleet, address, site);
    if (decision->second)
      connection->drain();
    else if (is_drained_)
      connection->announce_shutdown(kWebSocketGraceMs);
  }
}

}  // namespace meridian::edge
