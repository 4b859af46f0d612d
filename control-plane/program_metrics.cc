#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

#include "control-plane/cluster/region_sums.h"
#include "control-plane/program.h"
#include "lib/net/certificates.h"

// The metrics of a control node.

namespace meridian::control {
namespace {

// One metric with a label, by the label's values.
void report_each(stats::Sourced metric,
                 std::initializer_list<std::pair<std::string_view, std::uint64_t>> values,
                 stats::Scrape& scrape) {
  for (const auto& [label, value] : values) scrape.set(metric, static_cast<double>(value), {label});
}

void report_regions(const std::map<std::string, RegionSum>& regions, const SteeringLog::Drains& drains,
                    stats::Scrape& scrape) {
  using stats::Sourced;
  // Values for the same region add up.
  for (const auto& [region, drain] : drains) scrape.set(Sourced::kControlRegionDraining, 1, {region});
  for (const auto& [region, sum] : regions) {
    scrape.set(Sourced::kControlRegionDraining, 0, {region});
    for (std::size_t i = 0; i < sum.edges.size(); ++i) {
      scrape.set(Sourced::kControlEdges, static_cast<double>(sum.edges[i]),
                 {region, name_of(static_cast<EdgeReports::Presence>(i))});
    }
    if (!sum.least_applied) continue;
    scrape.set(Sourced::kControlEdgesApplied, static_cast<double>(*sum.least_applied), {region});
    scrape.set(Sourced::kControlEdgesLoad, static_cast<double>(sum.highest_load_permille) / 1000, {region});
    if (sum.requests_per_s > 0)
      scrape.set(Sourced::kControlEdgesHitRatio, sum.hits_per_s / sum.requests_per_s, {region});
    scrape.set(Sourced::kControlEdgesRequests, sum.requests_per_s, {region});
    scrape.set(Sourced::kControlEdgesErrors, sum.errors_per_s, {region});
  }
}

void report_versions(const Membership::Edges& edges, const EdgeReports& reports, std::int64_t now_ms,
                     stats::Scrape& scrape) {
  constexpr std::size_t kMostVersions = 20;
  std::map<std::string, std::uint64_t> versions;
  double refusing = 0;
  for (const auto& [name, edge] : edges) {
    if (reports.is_silent(name, now_ms)) continue;
    const wire::Report& report = reports.find(name)->report;
    if (report.refused && report.refused->version != report.config_version) refusing += 1;
    const std::string& version = report.version;
    const bool has_room = versions.contains(version) || versions.size() < kMostVersions;
    ++versions[has_room ? version : "other"];
  }
  for (const auto& [version, count] : versions)
    scrape.set(stats::Sourced::kControlEdgesByVersion, static_cast<double>(count), {version});
  scrape.set(stats::Sourced::kControlEdgesRefusing, refusing);
}

void report_rollout(const wire::FleetConfig& fleet, stats::Scrape& scrape) {
  const wire::Rollout* const rollout = fleet.rollout();
  const std::string_view now = rollout != nullptr    ? rollout->is_halted ? "halted" : "running"
                               : fleet.version() > 0 ? "done"
                                                     : "none";
  for (const std::string_view state : {"none", "running", "halted", "done"})
    scrape.set(stats::Sourced::kControlRolloutState, state == now ? 1 : 0, {state});
}

// `listener`, `etcd`: until when the certificates of this node's own listener, and the one for etcd, are
// valid; 0: there is none.
void report_certificates(const Membership& members, std::int64_t listener_ms, std::int64_t etcd_ms,
                         std::int64_t wall_ms, stats::Scrape& scrape) {
  const auto set = [&](std::string_view what, std::int64_t until_ms) {
    if (until_ms > 0)
      scrape.set(stats::Sourced::kControlCertificateLeft, static_cast<double>(until_ms - wall_ms) / 1000,
                 {what});
  };
  set("listener", listener_ms);
  set("etcd", etcd_ms);
  if (const Authority* const signing = members.signing()) {
    if (const auto info = read_certificate(signing->certificate)) set("authority", info->not_after_ms);
  }
  std::int64_t first_ms = 0;
  for (const auto& [name, edge] : members.edges()) {
    if (edge.has_joined() && (first_ms == 0 || edge.until_ms < first_ms)) first_ms = edge.until_ms;
  }
  set("edge", first_ms);
}

void report_health(const HealthController& health, const State& state, stats::Scrape& scrape) {
  using stats::Sourced;
  constexpr std::array kStates = {wire::RegionState::kUp, wire::RegionState::kIll, wire::RegionState::kDead};
  for (const wire::RegionState each : kStates) {
    scrape.set(Sourced::kControlVerdicts,
               static_cast<double>(health.written()[static_cast<std::size_t>(each)]), {name_of(each)});
  }
  if (!health.is_on()) return;
  const std::vector<RegionHealth> regions = health.regions();
  for (std::size_t i = 0; i < std::min(regions.size(), kMostRegionSums); ++i) {
    const RegionHealth& region = regions[i];
    if (!region.has_joined) continue;
    const KeptVerdict* const kept = state.verdicts().find(region.name);
    const wire::Verdict verdict = kept == nullptr ? wire::Verdict() : kept->verdict;
    for (const wire::RegionState each : kStates) {
      const auto votes = std::count_if(region.count.votes.begin(), region.count.votes.end(),
                                       [each](const wire::Vote& vote) { return vote.state == each; });
      scrape.set(Sourced::kControlRegions, verdict.state == each ? 1 : 0, {region.name, name_of(each)});
      scrape.set(Sourced::kControlRegionVotes, static_cast<double>(votes), {region.name, name_of(each)});
    }
    for (const auto& [kind, count] : wire::count_by_kind(verdict.faults))
      scrape.set(Sourced::kControlAddressFaults, static_cast<double>(count), {region.name, kind});
    scrape.set(Sourced::kControlRegionLost, static_cast<double>(verdict.unreachable_from.size()),
               {region.name});
    scrape.set(Sourced::kControlRegionOrigin, region.reaches_origin.value_or(true) ? 0 : 1, {region.name});
  }
}

}  // namespace

void Program::report(stats::Scrape& scrape) const {
  using stats::Sourced;
  const auto set = [&scrape](Sourced metric, std::uint64_t value) {
    scrape.set(metric, static_cast<double>(value));
  };
  const State& state = *log_->state();
  set(Sourced::kControlSeq, state.seq());
  set(Sourced::kControlEdgeSeq, state.edge_seq());
  set(Sourced::kControlEpoch, state.epoch());
  set(Sourced::kControlFirst, log_->head().first);
  set(Sourced::kControlCurrent, log_->is_current() && store_->full().empty() ? 1 : 0);
  set(Sourced::kControlPurgesKept, state.purges().size());
  set(Sourced::kControlPurgeFloor, state.purge_floor());
  set(Sourced::kControlTokens, state.tokens().size());
  set(Sourced::kControlKeys, state.keys().size());
  const ClusterLog::Counts& log = log_->counts();
  set(Sourced::kControlAppends, log.appends);
  set(Sourced::kControlEntries, log.entries);
  set(Sourced::kControlConflicts, log.conflicts);
  set(Sourced::kControlUnavailable, log.unavailable);
  set(Sourced::kControlFull, log.full);
  set(Sourced::kControlExpired, log.expired);
  set(Sourced::kControlResets, log.resets);
  set(Sourced::kControlWaiting, log_->waiting());
  set(Sourced::kControlLeads, leadership_->leads() ? 1 : 0);
  set(Sourced::kControlTerms, leadership_->terms());
  set(Sourced::kControlCompactions, leadership_->compactions());
  set(Sourced::kControlFailedCompactions, leadership_->failed_compactions());
  const EdgeStreams::Counts& streams = streams_->counts();
  set(Sourced::kControlStreams, streams_->followers());
  set(Sourced::kControlEvents, streams.events);
  set(Sourced::kControlEventsSent, streams.sent);
  set(Sourced::kControlSnapshots, streams.snapshots);
  set(Sourced::kControlLagged, streams.lagged);
  set(Sourced::kControlConnections, server_->connections());
  set(Sourced::kControlConnectionsRefused, server_->refused_connections());
  set(Sourced::kControlBadRequests, server_->bad_requests());
  set(Sourced::kControlTimeouts, server_->timed_out() + streams.cut_off);
  const auto limit = [&scrape](std::string_view name, std::uint64_t value) {
    scrape.set(Sourced::kControlLimits, static_cast<double>(value), {name});
  };
  limit("connections", server_->refused_connections());
  limit("connections_per_address", server_->refused_connections_of_address());
  limit("bodies", server_->refused_bodies());
  limit("past_states", handlers_->log().refused_past_states());
  limit("log_reads", handlers_->log().refused_log_reads());
  limit("config_checks", handlers_->config().refused_checks());
  limit("live_viewers", live_->refused_viewers());
  limit("rates.requests", rates_->requests().refused());
  limit("rates.address", rates_->addresses().refused());
  limit("rates.targets", rates_->targets().refused());
  limit("rates.callers",
        rates_->requests().shared() + rates_->addresses().shared() + rates_->targets().shared());
  constexpr std::string_view kClasses[] = {"aborted", "1xx", "2xx", "3xx", "4xx", "5xx"};
  for (std::size_t i = 0; i < api_->answers().size(); ++i)
    scrape.set(Sourced::kControlAnswers, static_cast<double>(api_->answers()[i]), {kClasses[i]});
  const RolloutController::Counts& steps = rollout_->counts();
  report_each(Sourced::kControlRollouts,
              {{"stage", steps.stages}, {"halt", steps.halts}, {"rollback", steps.rollbacks}}, scrape);
  const EdgeRoutes::Counts& joins = edges_->counts();
  report_each(Sourced::kControlJoins,
              {{"joined", joins.joins}, {"renewed", joins.renewals}, {"refused", joins.joins_refused}},
              scrape);
  if (certificate_keeper_ != nullptr && !state.certificates().thumbprint().empty()) {
    const acme::OrderCounts& orders = certificate_keeper_->counts();
    report_each(Sourced::kControlAcmeOrders,
                {{"issued", orders.issued.load()}, {"failed", orders.failed.load()}}, scrape);
  }
  report_health(*health_, state, scrape);
  if (node_votes_ != nullptr) node_votes_->report(scrape);
  report_rollout(state.config().fleet(), scrape);
  report_certificates(state.members(), tls_ == nullptr ? 0 : tls_->certificate_validity().not_after_ms,
                      etcd_tls_ == nullptr ? 0 : etcd_tls_->certificate_validity().not_after_ms,
                      loop_->wall_ms(), scrape);
  report_versions(state.members().edges(), *reports_, loop_->now_ms(), scrape);
  report_regions(sum_by_region(state.members().edges(), *reports_, loop_->now_ms()),
                 state.steering().drains(), scrape);
}

}  // namespace meridian::control
