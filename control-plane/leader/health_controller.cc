#include "control-plane/leader/health_controller.h"

#include <algorithm>
#include <map>
#include <utility>

#include "lib/base/logger.h"
#include "lib/wire/fault_summary.h"

namespace meridian::control {
namespace {

// After losing the log store for longer than this, the node restarts its warm-up period, during which it
// changes no health verdict. The node may have been partitioned together with its region. It would then have
// reports only from that region, which wrongly show all other regions as dead.
constexpr std::int64_t kCutOffMs = 3000;

// Time for the other edges of a new fleet to follow the first, before their regions are dead.
constexpr std::int64_t kFirstJoinsMs = 5000;

// Maps each region with joined edges to whether any of them is serving (not draining).
using JoinedRegions = std::map<std::string, bool, std::less<>>;

JoinedRegions joined_regions(const Membership& members) {
  JoinedRegions regions;
  for (const auto& [name, edge] : members.edges()) {
    if (!edge.has_joined() || edge.region.empty()) continue;
    bool& serves = regions[edge.region];
    serves = serves || !edge.draining;
  }
  return regions;
}

// Returns true if the edge's probe results count as health votes. A draining edge counts only if all edges of
// its region are draining. Same rule as in lib/probe/observed_edges.h.
bool is_health_observer(const EdgeRecord& edge, const JoinedRegions& regions) {
  if (!edge.has_joined() || edge.region.empty()) return false;
  return !edge.draining || !regions.find(edge.region)->second;
}

verdicts::HealthVoteCounter::Regions dead_regions(const RegionVerdicts& verdicts) {
  verdicts::HealthVoteCounter::Regions dead;
  for (const auto& [region, kept] : verdicts.verdicts_by_region()) {
    if (kept.verdict.state == wire::RegionHealthState::kDead) dead.insert(region);
  }
  return dead;
}

verdicts::FaultyAddresses faulty_addresses(const RegionVerdicts& verdicts) {
  verdicts::FaultyAddresses addresses;
  for (const auto& [region, kept] : verdicts.verdicts_by_region()) {
    for (const wire::AddressFault& fault : kept.verdict.faults) {
      if (fault.site.empty() && fault.state != wire::AddressFaultState::kDraining)
        addresses[region].insert(fault.address);
    }
    if (kept.verdict.state == wire::RegionHealthState::kIll) addresses[region].clear();
  }
  return addresses;
}

// Returns the part of a tally that may change the region's verdict, given the verdicts on the other regions.
verdicts::VoteTally actionable_votes(verdicts::VoteTally count, const std::string& region,
                                     const JoinedRegions& regions,
                                     const verdicts::HealthVoteCounter::Regions& dead,
                                     const VerdictRecord* in_force) {
  const bool is_last = std::ranges::all_of(
      regions, [&](const auto& each) { return each.first == region || dead.contains(each.first); });
  // The clients of the last region have nowhere to go, and would be the cause of its illness.
  if (is_last && count.state == wire::RegionHealthState::kIll && !dead.contains(region))
    count.is_inconclusive = true;
  // The edges of another region will vote again, for example after their restart or this node's. Until then,
  // observers inside a region end only the failure that they have found themselves.
  const auto& votes = in_force == nullptr ? count.votes : in_force->verdict.votes;
  const bool was_found_inside = dead.contains(region) && votes.size() == 1 && votes.front().region == region;
  if (!is_last && !was_found_inside && count.is_from_inside && count.state == wire::RegionHealthState::kUp) {
    count.is_inconclusive = true;
    if (!count.finds_failure()) count.addresses.reset();
  }
  return count;
}

// A region without joined edges needs evidence that something else serves at its addresses.
verdicts::VoteTally presume_dead_without_votes(verdicts::VoteTally count, const std::string& region) {
  if (!count.votes.empty()) return count;
  count.is_inconclusive = false;
  count.is_conclusive = true;
  count.clarity = verdicts::VoteClarity::kFails;
  count.state = wire::RegionHealthState::kDead;
  count.votes = {{region, count.state, "control plane: no edge has joined the region"}};
  return count;
}

}  // namespace

HealthController::HealthController(EventLoop& loop, ClusterLog& log, const LeaderElection& leadership,
                                   EdgeReports& reports, std::int64_t warmup_ms)
    : loop_(loop),
      log_(log),
      leadership_(leadership),
      reports_(reports),
      hysteresis_(health::HealthCheckRules().interval_ms, warmup_ms),
      timer_(loop, [this] { recount_health_votes(); }),
      soon_(loop, [this] { recount_health_votes(); }) {
  reports_.add_observer(*this);
}

HealthController::~HealthController() { reports_.remove_observer(*this); }

void HealthController::set_rules(const std::optional<health::HealthCheckRules>& rules) {
  rules_ = rules;
  timer_.cancel();
  soon_.cancel();
  unlogged_.reset();
  if (!rules_) return;
  hysteresis_.set_probe_interval(rules_->interval_ms);
  // Regions that join before the first count are new too.
  if (log_.is_up_to_date() && joined_regions(log_.state()->membership()).empty())
    current_ms_ = loop_.clock().mono_ms();
  timer_.arm(kTickMs);
}

void HealthController::on_report(const std::string& edge) {
  if (!rules_ || soon_.is_armed()) return;
  const auto& health_view = reports_.find(edge)->report.health_view;
  if (health_view && std::ranges::any_of(health_view->regions, &wire::HealthObservation::shows_failure))
    soon_.arm(kSoonMs);
}

void HealthController::on_probe_update() {
  if (rules_ && !soon_.is_armed()) soon_.arm(kSoonMs);
}

void HealthController::record_name_server_report(wire::NameServerHealthReport report, std::int64_t sent_ms) {
  if (name_servers_.record(std::move(report), sent_ms, loop_.clock().mono_ms())) on_probe_update();
}

std::vector<std::string> HealthController::regions_without_edges() const {
  const JoinedRegions joined = joined_regions(log_.state()->membership());
  if (!rules_ || joined.empty() ||
      (without_edges_ms_ && loop_.clock().mono_ms() - *without_edges_ms_ < kFirstJoinsMs))
    return {};
  std::vector<std::string> regions = listed_;
  std::erase_if(regions, [&](const std::string& each) { return joined.contains(each); });
  return regions;
}

std::vector<wire::RelayedReport> HealthController::received_reports() const {
  const std::int64_t now_ms = loop_.clock().mono_ms();
  std::vector<wire::RelayedReport> received = name_servers_.current_reports(now_ms);
  const Membership& members = log_.state()->membership();
  const JoinedRegions joined = joined_regions(members);
  for (const auto& [name, record] : members.edges()) {
    const EdgeReports::EdgeStatus* const known =
        is_health_observer(record, joined) ? reports_.find(name) : nullptr;
    if (known != nullptr && known->report.health_view)
      received.push_back({name, record.region, *known->report.health_view, true,
                          static_cast<std::uint64_t>(known->delay.age_ms(now_ms))});
  }
  return received;
}

std::vector<wire::RelayedReport> HealthController::reports_to_relay(std::string_view name_server) const {
  // Edges that probe no region only describe their clients, so a few of each region suffice.
  constexpr int kMaxIdleEdges = 3;
  std::map<std::string, int> idle_edges;
  std::vector<wire::RelayedReport> reports = received_reports();
  std::erase_if(reports, [&](const wire::RelayedReport& each) {
    return each.observer == name_server ||
           verdicts::has_expired(each.view, static_cast<std::int64_t>(each.age_ms)) ||
           (each.view.regions.empty() && ++idle_edges[each.region] > kMaxIdleEdges);
  });
  return reports;
}

std::vector<verdicts::ObserverReport> HealthController::collect_observer_reports() const {
  std::vector<verdicts::ObserverReport> observer_reports =
      nodes_ ? nodes_() : std::vector<verdicts::ObserverReport>();
  verdicts::append_relayed_reports(received_reports(), 0, observer_reports);
  verdicts::merge_reports_by_observer(observer_reports);
  return observer_reports;
}

std::vector<RegionHealth> HealthController::health_by_region() const {
  std::map<std::string, RegionHealth> regions;
  for (const std::string& region : regions_without_edges()) regions[region].is_judged = true;
  const std::int64_t now_ms = loop_.clock().mono_ms();
  for (const auto& [name, record] : log_.state()->membership().edges()) {
    if (record.region.empty()) continue;
    RegionHealth& region = regions[record.region];
    region.has_joined = region.has_joined || record.has_joined();
    region.is_judged = region.is_judged || record.has_joined();
    if (!record.has_joined() || record.draining) continue;
    ++region.edges;
    const EdgeReports::EdgeStatus* const known = reports_.find(name);
    if (known == nullptr || reports_.has_stopped_reporting(name, now_ms)) continue;
    ++region.reporting_edges;
    const std::optional<bool> reaches =
        known->report.health_view ? known->report.health_view->reaches_origin : std::nullopt;
    if (reaches) region.reaches_origin = region.reaches_origin.value_or(false) || *reaches;
  }
  const std::vector<verdicts::ObserverReport> observer_reports = this->collect_observer_reports();
  const verdicts::HealthVoteCounter poll(observer_reports, dead_regions(verdicts()),
                                         faulty_addresses(verdicts()),
                                         hysteresis_.overloaded_regions(loop_.clock().mono_ms()));
  std::vector<RegionHealth> all;
  for (auto& [name, region] : regions) {
    region.name = name;
    region.count = poll.tally_votes_on_region(name);
    region.do_probes_fail =
        std::ranges::any_of(poll.observations_of(name), &wire::HealthObservation::shows_failure,
                            &verdicts::ProbeResultWithObserver::observation);
    region.client_ports = poll.clients().by_port(name);
    region.client_ports_by_address = poll.clients().by_address_and_port(name);
    all.push_back(std::move(region));
  }
  return all;
}

void HealthController::recount_health_votes() {
  timer_.arm(kTickMs);
  const ClusterState& state = *log_.state();
  const bool may_write =
      leadership_.is_leader() && log_.is_up_to_date() && state.leader_epoch() == leadership_.epoch();
  const std::vector<verdicts::ObserverReport> observer_reports = this->collect_observer_reports();
  const verdicts::HealthVoteCounter::Regions dead = dead_regions(state.region_health_verdicts());
  const verdicts::HealthVoteCounter poll(observer_reports, dead,
                                         faulty_addresses(state.region_health_verdicts()),
                                         hysteresis_.overloaded_regions(loop_.clock().mono_ms()));
  const std::int64_t now_ms = loop_.clock().mono_ms();
  const JoinedRegions joined = joined_regions(state.membership());
  if (joined.empty()) without_edges_ms_ = now_ms;
  JoinedRegions regions = joined;
  for (const std::string& region : regions_without_edges()) regions.emplace(region, false);
  hysteresis_.erase_regions_not_in(regions);
  const bool was_current = current_ms_ != 0;
  if (log_.is_up_to_date()) {
    if (was_current && now_ms - current_ms_ > kCutOffMs) hysteresis_.restart_warmup();
    current_ms_ = now_ms;
  }
  unconfirmed_.clear();
  const RegionVerdicts shown = verdicts();
  unlogged_ = log_.accepts_commands() ? std::nullopt : std::optional(state.region_health_verdicts());
  for (const auto& [region, serves] : regions) {
    const VerdictRecord* const kept = state.region_health_verdicts().find(region);
    const std::int64_t age_ms = kept == nullptr ? 0 : loop_.clock().wall_ms() - kept->since_ms;
    verdicts::VoteTally count =
        actionable_votes(poll.tally_votes_on_region(region), region, joined, dead, kept);
    if (!joined.contains(region)) count = presume_dead_without_votes(std::move(count), region);
    count.is_of_new_region = !joined.contains(region) || (was_current && !hysteresis_.has_counted(region));
    const auto verdict = hysteresis_.verdict_if_changed(region, kept == nullptr ? nullptr : &kept->verdict,
                                                        age_ms, count, now_ms);
    if (count.is_inconclusive || (kept != nullptr && count.state < kept->verdict.state))
      unconfirmed_.insert(region);
    if (verdict && may_write && !appending_.contains(region)) append_verdict(*verdict);
    if (verdict && unlogged_) {
      const VerdictRecord* const before = shown.find(region);
      const bool is_same_state =
          (before != nullptr ? before->verdict.state : wire::RegionHealthState::kUp) == verdict->state;
      unlogged_->store_verdict({*verdict, state.last_applied_seq(),
                                !is_same_state      ? loop_.wall_ms()
                                : before != nullptr ? before->since_ms
                                                    : 0});
    }
  }
}

const RegionVerdicts& HealthController::verdicts() const {
  return unlogged_ && !log_.accepts_commands() ? *unlogged_ : log_.state()->region_health_verdicts();
}

bool HealthController::has_unconfirmed_verdict() const {
  if (!rules_ || !hysteresis_.is_catching_up(loop_.clock().mono_ms())) return false;
  return std::ranges::any_of(log_.state()->region_health_verdicts().verdicts_by_region(),
                             [this](const auto& each) {
                               return each.second.verdict.state != wire::RegionHealthState::kUp &&
                                      (current_ms_ == 0 || unconfirmed_.contains(each.first));
                             });
}

void HealthController::append_verdict(const wire::RegionHealthVerdict& verdict) {
  LogCommand command;
  command.kind = "verdict";
  command.payload = serialize(verdict);
  command.author = log_.local_node_name();
  command.epoch = leadership_.epoch();
  appending_.insert(verdict.region);
  // After a failed append, the next tick decides again.
  log_.append(std::move(command), [this, verdict](const Result<AppendReceipt>& receipt) {
    appending_.erase(verdict.region);
    if (!receipt) return;
    ++verdicts_written_[static_cast<std::size_t>(verdict.state)];
    const std::string faults = verdict.faults.empty() ? "" : "; " + wire::describe(verdict.faults);
    const bool is_healthy =
        verdict.state == wire::RegionHealthState::kUp && verdict.unreachable_from.empty() && faults.empty();
    process_logger().log(is_healthy ? LogLevel::kInfo : LogLevel::kWarning,
                         "region " + verdict.region + " is " + std::string(name_of(verdict.state)) +
                             (verdict.unreachable_from.empty() ? "" : ", but some regions cannot reach it") +
                             faults + "; `meridian why " + verdict.region + "` says why");
  });
}

}  // namespace meridian::control
