#include "lib/verdicts/local_health_verdicts.h"

#include <algorithm>
#include <set>

#include "lib/health/service_rank.h"
#include "lib/verdicts/health_vote_counter.h"

namespace meridian::verdicts {
namespace {

using wire::RegionHealthState;

// Reduces a tally to dead or alive. A degraded or partly unreachable region can still serve, so it counts as
// up.
VoteTally reduce_to_dead_or_alive(VoteTally count) {
  if (count.state == RegionHealthState::kIll) count.state = RegionHealthState::kUp;
  count.unreachable_from.clear();
  return count;
}

// Merges this node's address faults for one region (`own`) into the effective verdicts (`in_force`). While
// the leader is unreachable, they replace the leader's faults instead. That loses nothing, because `own`
// already includes the faults imported from the leader.
void merge_faults(const wire::RegionHealthVerdict& own, bool is_leader_reachable,
                  std::map<std::string, wire::RegionHealthVerdict, std::less<>>& in_force) {
  if (own.faults.empty() && !own.is_last_resort && !in_force.contains(own.region)) return;
  wire::RegionHealthVerdict& verdict = in_force[own.region];
  verdict.region = own.region;
  if (verdict.state == RegionHealthState::kDead) return;
  verdict.is_last_resort = own.is_last_resort;  // the leader's may be that of an earlier outage
  if (!is_leader_reachable) verdict.faults.clear();
  verdict.faults.insert(verdict.faults.end(), own.faults.begin(), own.faults.end());
  health::keep_worst_faults(verdict.faults);
}

// Returns true if this node may hear only the accusers of a region: it does not hear the region's edges, is
// isolated, and fails at another region too.
bool may_miss_reports(std::span<const ObserverReport> reports, const std::string& region) {
  const ObserverReport& self = reports.front();
  const auto is_defence = [&](const ObserverReport& each) { return each.is_edge && each.region == region; };
  const auto fails_elsewhere = [&](const wire::HealthObservation& each) {
    return each.region != region && each.region != self.region && each.shows_failure();
  };
  return region != self.region && is_isolated(self) &&
         std::ranges::any_of(self.observations, fails_elsewhere) && std::ranges::none_of(reports, is_defence);
}

}  // namespace

LocalHealthVerdicts::LocalHealthVerdicts() : hysteresis_(1000, kWarmupMs) {}

void LocalHealthVerdicts::import_faults(const wire::RegionHealthVerdict& verdict) {
  if (verdict.faults.empty()) return;
  wire::RegionHealthVerdict& own = known_[verdict.region].verdict;
  own.region = verdict.region;
  if (own.state == RegionHealthState::kDead) return;
  own.faults.insert(own.faults.end(), verdict.faults.begin(), verdict.faults.end());
  health::keep_worst_faults(own.faults);
}

// Keeps an address fault only if the leader also reports it, or if some name server has a probe result for
// that address.
void LocalHealthVerdicts::drop_unconfirmed_faults(std::span<const wire::RegionHealthVerdict> leaders,
                                                  RegionRecord& known) {
  const auto leader = std::find_if(
      leaders.begin(), leaders.end(),
      [&](const wire::RegionHealthVerdict& each) { return each.region == known.verdict.region; });
  std::erase_if(known.verdict.faults, [&](const wire::AddressFault& fault) {
    const auto is_same = [&](const wire::AddressFault& each) {
      return each.address == fault.address && each.site == fault.site;
    };
    const bool has_votes = known.undecided && !std::binary_search(known.undecided->begin(),
                                                                  known.undecided->end(), fault.address);
    return !has_votes && (leader == leaders.end() || std::ranges::none_of(leader->faults, is_same));
  });
}

void LocalHealthVerdicts::import_verdicts(std::span<const wire::RegionHealthVerdict> verdicts,
                                          std::int64_t now_ms) {
  for (const wire::RegionHealthVerdict& verdict : verdicts) {
    import_faults(verdict);
    if (verdict.state != RegionHealthState::kDead) continue;
    recovered_.erase(verdict.region);
    RegionRecord& known = known_[verdict.region];
    known.is_overruled = false;
    if (known.verdict.state != RegionHealthState::kDead) known = {verdict, now_ms, known.has_votes};
  }
}

void LocalHealthVerdicts::apply_leader_verdicts(std::span<const wire::RegionHealthVerdict> leaders) {
  for (auto& [region, known] : known_) {
    drop_unconfirmed_faults(leaders, known);
    if (known.has_votes || known.verdict.state != RegionHealthState::kDead) continue;
    known.is_overruled =
        std::none_of(leaders.begin(), leaders.end(), [&name = region](const wire::RegionHealthVerdict& each) {
          return each.region == name && each.state == RegionHealthState::kDead;
        });
  }
}

void LocalHealthVerdicts::confirm_recoveries() {
  recovered_.clear();
  for (const auto& [region, known] : known_) {
    if (known.verdict.state != RegionHealthState::kDead) recovered_.insert(region);
  }
}

bool LocalHealthVerdicts::disputes(const wire::RegionHealthVerdict& verdict) const {
  const auto found = tallies_.find(verdict.region);
  if (found == tallies_.end()) return false;
  if (verdict.region == cut_off_region_) return false;
  const VoteTally& count = found->second;
  if (count.votes.empty() && count.abstain.empty()) return false;
  if (count.state != RegionHealthState::kUp) return !hysteresis_.is_beyond_doubt(verdict.region);
  return verdict.state != RegionHealthState::kUp ||
         std::ranges::any_of(verdict.faults, [&](const wire::AddressFault& fault) {
           const auto is_same = [&](const auto& each) {
             return each.address == fault.address && each.site == fault.site;
           };
           return !count.addresses || !hysteresis_.is_beyond_doubt(verdict.region, fault) ||
                  std::ranges::none_of(count.addresses->faults, is_same);
         });
}

std::set<std::string> LocalHealthVerdicts::refuted_regions() const {
  std::set<std::string> regions;
  for (const auto& [region, count] : tallies_) {
    if (count.is_refuted && !count.finds_failure()) regions.insert(region);
  }
  return regions;
}

VoteTally LocalHealthVerdicts::tally(const HealthVoteCounter& poll, const std::string& region) {
  VoteTally count = reduce_to_dead_or_alive(tallies_[region] = poll.tally_votes_on_region(region));
  const auto known = known_.find(region);
  const bool has_verdict = known != known_.end() && !known->second.is_overruled &&
                           (!known->second.verdict.is_healthy() || !known->second.verdict.faults.empty());
  bool has_unlocated = false;
  if (!has_verdict) seen_inside_[region] = false;
  for (const auto& [report, seen] : poll.observations_of(region)) {
    has_unlocated = has_unlocated || !report->is_located;
    if (seen->shows_failure() && (!report->is_located || report->region == region))
      seen_inside_[region] = true;
  }
  const auto seen = seen_inside_.find(region);
  const bool has_seen = seen == seen_inside_.end() ? has_unlocated : seen->second;
  // Observers that never saw a failure cannot see its end.
  const bool is_still_failing = known != known_.end() &&
                                known->second.verdict.state == RegionHealthState::kDead &&
                                count.finds_failure();
  if (has_verdict && count.is_from_inside && (!has_seen || is_still_failing)) {
    count.is_inconclusive = true;
    count.addresses.reset();
  }
  return count;
}

// Under packet loss or flapping, single counts decide nothing or disagree on how badly a region fails. They
// must not replace its verdict with that of a leader that hears less.
bool LocalHealthVerdicts::update_and_check_votes(const VoteTally& all, const VoteTally& reduced,
                                                 std::int64_t now_ms, RegionRecord& known) {
  constexpr std::int64_t kDoubtMs = 10'000;
  if (all.state != RegionHealthState::kUp) known.failed_ms = now_ms;
  return !reduced.is_inconclusive || now_ms - known.failed_ms < kDoubtMs;
}

void LocalHealthVerdicts::track_isolation(const ObserverReport& self, const ClientExperience& clients,
                                          std::int64_t now_ms) {
  constexpr std::int64_t kReconnectMs = 10'000;
  const auto is_reached = [&](const wire::HealthObservation& each) {
    return each.region != self.region && path_state(each, {}) != wire::PathState::kFailing;
  };
  if (is_isolated(self) && clients.has_lost_origins(self.region) &&
      std::ranges::none_of(self.observations, is_reached)) {
    cut_off_region_ = self.region;
    cut_off_ms_ = now_ms;
  }
  if (now_ms - cut_off_ms_ > kReconnectMs) cut_off_region_.clear();
}

bool LocalHealthVerdicts::count_votes(std::span<const ObserverReport> observer_reports,
                                      std::span<const std::string> regions, std::int64_t now_ms) {
  const std::set<std::string, std::less<>> names(regions.begin(), regions.end());
  hysteresis_.erase_regions_not_in(names);
  bool has_changed = std::erase_if(known_, [&](const auto& each) { return !names.contains(each.first); }) > 0;
  tallies_.clear();
  HealthVoteCounter::Regions dead;
  for (const auto& [region, known] : known_) {
    if (known.verdict.state == RegionHealthState::kDead && !known.is_overruled) dead.insert(region);
  }
  const HealthVoteCounter poll(observer_reports, std::move(dead), {}, hysteresis_.overloaded_regions(now_ms));
  if (!observer_reports.empty()) track_isolation(observer_reports.front(), poll.clients(), now_ms);
  for (const std::string& region : names) {
    VoteTally count = tally(poll, region);
    if (!observer_reports.empty() && may_miss_reports(observer_reports, region))
      count.limit_clarity(VoteClarity::kFailsUnheard);
    // Absent clients confirm an accusation, but this server's own downtime may have kept them away.
    if (hysteresis_.is_catching_up(now_ms) && poll.clients().at(region, {}) == wire::PathState::kFailing)
      count.limit_clarity(VoteClarity::kFailsFirst);
    const auto known = known_.find(region);
    const bool is_known = known != known_.end();
    const bool has_votes = is_known && update_and_check_votes(tallies_[region], count, now_ms, known->second);
    if (is_known && known->second.has_votes != has_votes) {
      RegionRecord& own = known->second;
      own.has_votes = has_votes;
      // Name servers are voting on this region again and find it alive, as the leader already did. Replace
      // our overruled "dead" verdict with "up" at once, without a hold time.
      if (own.is_overruled && own.has_votes && count.state != RegionHealthState::kDead)
        own = {{region, RegionHealthState::kUp, {}, own.verdict.relapses, count.votes}, now_ms, true};
      own.is_overruled = false;
      has_changed = true;
    }
    const auto verdict =
        hysteresis_.verdict_if_changed(region, is_known ? &known->second.verdict : nullptr,
                                       is_known ? now_ms - known->second.since_ms : 0, count, now_ms);
    if (!verdict && !is_known) continue;
    RegionRecord& own = known_[region];
    own.undecided = count.addresses ? std::optional(count.addresses->undecided) : std::nullopt;
    if (!verdict) continue;
    if (!verdict->differs_only_in_faults(own.verdict)) {
      own.since_ms = own.failed_ms = now_ms;
      own.has_votes = true;
      own.is_overruled = false;
    }
    own.verdict = *verdict;
    if (verdict->state == RegionHealthState::kDead) recovered_.erase(region);
    has_changed = true;
  }
  return has_changed;
}

std::vector<wire::RegionHealthVerdict> LocalHealthVerdicts::local_verdicts() const {
  std::vector<wire::RegionHealthVerdict> all;
  for (const auto& [region, known] : known_) {
    if (!known.is_overruled) all.push_back(known.verdict);
  }
  return all;
}

std::vector<wire::RegionHealthVerdict> LocalHealthVerdicts::merge_with_leader_verdicts(
    std::span<const wire::RegionHealthVerdict> leaders, bool is_leader_reachable) const {
  std::map<std::string, wire::RegionHealthVerdict, std::less<>> in_force;
  for (const wire::RegionHealthVerdict& verdict : leaders) {
    if (verdict.state != RegionHealthState::kDead ||
        (is_leader_reachable && !recovered_.contains(verdict.region)))
      in_force.emplace(verdict.region, verdict);
  }
  for (const auto& [region, known] : known_) {
    if (known.verdict.state != RegionHealthState::kDead) {
      merge_faults(known.verdict, is_leader_reachable, in_force);
      continue;
    }
    if (known.has_votes || (!is_leader_reachable && !known.is_overruled))
      in_force.insert_or_assign(region, known.verdict);
  }
  std::vector<wire::RegionHealthVerdict> all;
  all.reserve(in_force.size());
  for (auto& [region, verdict] : in_force) all.push_back(std::move(verdict));
  return all;
}

}  // namespace meridian::verdicts
