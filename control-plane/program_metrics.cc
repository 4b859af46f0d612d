#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

#include "control-plane/cluster/region_totals.h"
#include "control-plane/program.h"
#include "lib/net/certificates.h"

// The metrics of a control node.

namespace meridian::control {
namespace {

// Reports one labelled metric, with a sample for each label value.
void report_each(stats::SourcedMetric metric,
                 std::initializer_list<std::pair<std::string_view, std::uint64_t>> values,
                 stats::MetricSink& scrape) {
  for (const auto& [label, value] : values) scrape.set(metric, static_cast<double>(value), {label});
}

void report_regions(const std::map<std::string, RegionTotals>& regions, const SteeringState::Drains& drains,
                    stats::MetricSink& scrape) {
  using stats::SourcedMetric;
  // Values set for the same region are summed, so the 0 below does not overwrite this 1.
  for (const auto& [region, drain] : drains) scrape.set(SourcedMetric::kControlRegionDraining, 1, {region});
  for (const auto& [region, sum] : regions) {
    scrape.set(SourcedMetric::kControlRegionDraining, 0, {region});
    for (std::size_t i = 0; i < sum.edges.size(); ++i) {
      scrape.set(SourcedMetric::kControlEdges, static_cast<double>(sum.edges[i]),
                 {region, name_of(static_cast<EdgeReports::Liveness>(i))});
    }
    if (!sum.min_applied_seq) continue;
    scrape.set(SourcedMetric::kControlEdgesApplied, static_cast<double>(*sum.min_applied_seq), {region});
    scrape.set(SourcedMetric::kControlEdgesLoad, static_cast<double>(sum.highest_load_permille) / 1000,
               {region});
    if (sum.requests_per_s > 0)
      scrape.set(SourcedMetric::kControlEdgesHitRatio, sum.hits_per_s / sum.requests_per_s, {region});
    scrape.set(SourcedMetric::kControlEdgesRequests, sum.requests_per_s, {region});
    scrape.set(SourcedMetric::kControlEdgesErrors, sum.errors_per_s, {region});
  }
}

void report_versions(const Membership::Edges& edges, const EdgeReports& reports, std::int64_t now_ms,
                     stats::MetricSink& scrape) {
  constexpr std::size_t kMaxVersions = 20;
  std::map<std::string, std::uint64_t> versions;
  double refusing = 0;
  for (const auto& [name, edge] : edges) {
    if (reports.has_stopped_reporting(name, now_ms)) continue;
    const wire::EdgeStatusReport& report = reports.find(name)->report;
    if (report.refused && report.refused->version != report.config_version) refusing += 1;
    const std::string& version = report.version;
    const bool fits = versions.contains(version) || versions.size() < kMaxVersions;
    ++versions[fits ? version : "other"];
  }
  for (const auto& [version, count] : versions)
    scrape.set(stats::SourcedMetric::kControlEdgesByVersion, static_cast<double>(count), {version});
  scrape.set(stats::SourcedMetric::kControlEdgesRefusing, refusing);
}

void report_rollout(const wire::FleetConfig& fleet, stats::MetricSink& scrape) {
  const wire::Rollout* const rollout = fleet.rollout();
  const std::string_view now = rollout != nullptr    ? rollout->is_halted ? "halted" : "running"
                               : fleet.version() > 0 ? "done"
                                                     : "none";
  for (const std::string_view state : {"none", "running", "halted", "done"})
    scrape.set(stats::SourcedMetric::kControlRolloutState, state == now ? 1 : 0, {state});
}

// Reports the remaining lifetime of certificates. `listener_ms` and `etcd_ms` are the expiry times of this
// node's listener and etcd client certificates; 0 means none.
void report_certificates(const Membership& members, std::int64_t listener_ms, std::int64_t etcd_ms,
                         std::int64_t wall_ms, stats::MetricSink& scrape) {
  const auto set = [&](std::string_view what, std::int64_t until_ms) {
    if (until_ms > 0)
      scrape.set(stats::SourcedMetric::kControlCertificateLeft,
                 static_cast<double>(until_ms - wall_ms) / 1000, {what});
  };
  set("listener", listener_ms);
  set("etcd", etcd_ms);
  if (const CaRecord* const signing = members.signing_ca()) {
    if (const auto info = read_certificate(signing->certificate)) set("authority", info->not_after_ms);
  }
  std::int64_t first_ms = 0;
  for (const auto& [name, edge] : members.edges()) {
    if (edge.has_joined() && (first_ms == 0 || edge.until_ms < first_ms)) first_ms = edge.until_ms;
  }
  set("edge", first_ms);
}

void report_health(const HealthController& health, const ClusterState& state, stats::MetricSink& scrape) {
  using stats::SourcedMetric;
  constexpr std::array kStates = {wire::RegionHealthState::kUp, wire::RegionHealthState::kIll,
                                  wire::RegionHealthState::kDead};
  for (const wire::RegionHealthState each : kStates) {
    scrape.set(SourcedMetric::kControlVerdicts,
               static_cast<double>(health.verdicts_written()[static_cast<std::size_t>(each)]),
               {name_of(each)});
  }
  if (!health.is_enabled()) return;
  const std::vector<RegionHealth> regions = health.health_by_region();
  for (std::size_t i = 0; i < std::min(regions.size(), kMaxRegionSums); ++i) {
    const RegionHealth& region = regions[i];
    if (!region.has_joined) continue;
    const VerdictRecord* const kept = state.verdicts().find(region.name);
    const wire::Verdict verdict = kept == nullptr ? wire::Verdict() : kept->verdict;
    for (const wire::RegionHealthState each : kStates) {
      const auto votes =
          std::count_if(region.count.votes.begin(), region.count.votes.end(),
                        [each](const wire::RegionHealthVote& vote) { return vote.state == each; });
      scrape.set(SourcedMetric::kControlRegions, verdict.state == each ? 1 : 0, {region.name, name_of(each)});
      scrape.set(SourcedMetric::kControlRegionVotes, static_cast<double>(votes),
                 {region.name, name_of(each)});
    }
    for (const auto& [kind, count] : wire::count_faults_by_kind(verdict.faults))
      scrape.set(SourcedMetric::kControlAddressFaults, static_cast<double>(count), {region.name, kind});
    scrape.set(SourcedMetric::kControlRegionLost, static_cast<double>(verdict.unreachable_from.size()),
               {region.name});
    scrape.set(SourcedMetric::kControlRegionOrigin, region.reaches_origin.value_or(true) ? 0 : 1,
               {region.name});
  }
}

}  // namespace

void Program::report_metrics(stats::MetricSink& scrape) const {
  using stats::SourcedMetric;
  const auto set = [&scrape](SourcedMetric metric, std::uint64_t value) {
    scrape.set(metric, static_cast<double>(value));
  };
  const ClusterState& state = *log_->state();
  set(SourcedMetric::kControlSeq, state.seq());
  set(SourcedMetric::kControlEdgeSeq, state.last_seq_sent_to_edges());
  set(SourcedMetric::kControlEpoch, state.epoch());
  set(SourcedMetric::kControlFirst, log_->head().first);
  set(SourcedMetric::kControlCurrent, log_->is_current() && store_->out_of_space_reason().empty() ? 1 : 0);
  set(SourcedMetric::kControlPurgesKept, state.purges().size());
  set(SourcedMetric::kControlPurgeFloor, state.last_discarded_purge_seq());
  set(SourcedMetric::kControlTokens, state.tokens().size());
  set(SourcedMetric::kControlKeys, state.idempotency_keys().size());
  const ClusterLog::Counts& log = log_->counts();
  set(SourcedMetric::kControlAppends, log.appends);
  set(SourcedMetric::kControlEntries, log.entries);
  set(SourcedMetric::kControlConflicts, log.conflicts);
  set(SourcedMetric::kControlUnavailable, log.unavailable);
  set(SourcedMetric::kControlFull, log.full);
  set(SourcedMetric::kControlExpired, log.expired);
  set(SourcedMetric::kControlResets, log.resets);
  set(SourcedMetric::kControlWaiting, log_->queue_length());
  set(SourcedMetric::kControlLeads, leadership_->is_leader() ? 1 : 0);
  set(SourcedMetric::kControlTerms, leadership_->times_elected());
  set(SourcedMetric::kControlCompactions, leadership_->compactions());
  set(SourcedMetric::kControlFailedCompactions, leadership_->failed_compactions());
  const EdgeEventStreams::Counts& streams = streams_->counts();
  set(SourcedMetric::kControlStreams, streams_->follower_count());
  set(SourcedMetric::kControlEvents, streams.events);
  set(SourcedMetric::kControlEventsSent, streams.sent);
  set(SourcedMetric::kControlSnapshots, streams.snapshots);
  set(SourcedMetric::kControlLagged, streams.lagged);
  set(SourcedMetric::kControlConnections, server_->connections());
  set(SourcedMetric::kControlConnectionsRefused, server_->refused_connections());
  set(SourcedMetric::kControlBadRequests, server_->bad_requests());
  set(SourcedMetric::kControlTimeouts, server_->timed_out_connections() + streams.cut_off);
  const auto limit = [&scrape](std::string_view name, std::uint64_t value) {
    scrape.set(SourcedMetric::kControlLimits, static_cast<double>(value), {name});
  };
  limit("connections", server_->refused_connections());
  limit("connections_per_address", server_->address_limit_rejections());
  limit("bodies", server_->rejected_body_count());
  limit("past_states", handlers_->log_routes().rejected_past_state_reads());
  limit("log_reads", handlers_->log_routes().refused_log_reads());
  limit("config_checks", handlers_->config_routes().rejected_validation_count());
  limit("live_viewers", live_->rejected_viewer_count());
  limit("rates.requests", rates_->request_buckets().rejected_count());
  limit("rates.address", rates_->address_buckets().rejected_count());
  limit("rates.targets", rates_->purge_target_buckets().rejected_count());
  limit("rates.callers", rates_->request_buckets().shared_bucket_uses() +
                             rates_->address_buckets().shared_bucket_uses() +
                             rates_->purge_target_buckets().shared_bucket_uses());
  constexpr std::string_view kClasses[] = {"aborted", "1xx", "2xx", "3xx", "4xx", "5xx"};
  for (std::size_t i = 0; i < api_->response_counts().size(); ++i)
    scrape.set(SourcedMetric::kControlAnswers, static_cast<double>(api_->response_counts()[i]),
               {kClasses[i]});
  const RolloutController::Counts& steps = rollout_->counts();
  report_each(SourcedMetric::kControlRollouts,
              {{"stage", steps.stages}, {"halt", steps.halts}, {"rollback", steps.rollbacks}}, scrape);
  const EdgeRoutes::Counts& joins = edges_->counts();
  report_each(SourcedMetric::kControlJoins,
              {{"joined", joins.joins}, {"renewed", joins.renewals}, {"refused", joins.joins_refused}},
              scrape);
  if (certificate_controller_ != nullptr && !state.certificates().thumbprint().empty()) {
    const acme::OrderCounts& orders = certificate_controller_->counts();
    report_each(SourcedMetric::kControlAcmeOrders,
                {{"issued", orders.issued.load()}, {"failed", orders.failed.load()}}, scrape);
  }
  report_health(*health_, state, scrape);
  if (node_votes_ != nullptr) node_votes_->report_metrics(scrape);
  report_rollout(state.config().fleet(), scrape);
  report_certificates(state.members(), tls_ == nullptr ? 0 : tls_->certificate_validity().not_after_ms,
                      etcd_tls_ == nullptr ? 0 : etcd_tls_->certificate_validity().not_after_ms,
                      loop_->wall_ms(), scrape);
  report_versions(state.members().edges(), *reports_, loop_->now_ms(), scrape);
  report_regions(edge_totals_by_region(state.members().edges(), *reports_, loop_->now_ms()),
                 state.steering().drains(), scrape);
}

}  // namespace meridian::control
