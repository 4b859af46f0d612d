#include "control-plane/health/health_vote_counter.h"

#include <algorithm>
#include <array>
#include <utility>

namespace meridian::control {
namespace {

using wire::RegionHealthState;

bool finds_dead(const ObserverReport& observer_report, std::string_view region) {
  return std::any_of(observer_report.observations.begin(), observer_report.observations.end(),
                     [&](const wire::HealthObservation& each) {
                       return each.region == region && each.state == RegionHealthState::kDead;
                     });
}

// Counts votes and yields the worst state that a majority agrees on, where a vote for dead also counts as
// ill.
class Majority {
 public:
  void add(RegionHealthState state) { ++counts_[static_cast<std::size_t>(state)]; }
  std::size_t voices() const { return counts_[0] + counts_[1] + counts_[2]; }
  RegionHealthState state() const {
    if (2 * counts_[2] > voices()) return RegionHealthState::kDead;
    return 2 * (counts_[1] + counts_[2]) > voices() ? RegionHealthState::kIll : RegionHealthState::kUp;
  }

 private:
  std::array<std::size_t, 3> counts_ = {};
};

}  // namespace

HealthVoteCounter::HealthVoteCounter(std::span<const ObserverReport> observer_reports, Regions dead)
    : dead_(std::move(dead)) {
  for (const ObserverReport& observer_report : observer_reports) {
    reports_by_region_[observer_report.region].push_back(&observer_report);
    for (const wire::HealthObservation& each : observer_report.observations) {
      if (each.region != observer_report.region)
        observations_by_target_[each.region].push_back({&observer_report, &each});
    }
  }
}

const HealthVoteCounter::Observations& HealthVoteCounter::probe_results_from_other_regions(
    std::string_view region) const {
  static const Observations kNone;
  const auto found = observations_by_target_.find(region);
  return found == observations_by_target_.end() ? kNone : found->second;
}

bool HealthVoteCounter::has_voter_in_live_region(std::string_view region) const {
  const Observations& observed = probe_results_from_other_regions(region);
  return std::any_of(observed.begin(), observed.end(), [&](const ProbeResultWithObserver& each) {
    return !dead_.contains(each.report->region);
  });
}

// Returns true if `region` is known to be in health state `as` or better, judging by its own reports and by
// other regions' probes. Ignores the probes made by the region named in `without`.
bool HealthVoteCounter::is_known_reachable(std::string_view region, RegionHealthState as,
                                           std::string_view without) const {
  const auto own = reports_by_region_.find(region);
  const bool reports = own != reports_by_region_.end() &&
                       std::any_of(own->second.begin(), own->second.end(),
                                   [](const ObserverReport* w) { return w->is_edge && !w->is_late; });
  if (reports && as == RegionHealthState::kIll) return true;
  std::size_t yes = 0, no = 0;
  for (const ProbeResultWithObserver& each : probe_results_from_other_regions(region)) {
    if (each.report->region != without) ++(each.observation->state <= as ? yes : no);
  }
  return yes > 0 && yes >= no;
}

// Returns true if the observer reaches fewer than half of the other regions that are known to be reachable.
// `as` is the worst probe result that still counts as reached: kUp (healthy) or kIll (degraded).
bool HealthVoteCounter::is_observer_isolated(const ObserverReport& observer_report,
                                             std::string_view target_region, RegionHealthState as) const {
  std::size_t known = 0, reached = 0;
  for (const wire::HealthObservation& each : observer_report.observations) {
    if (each.region == target_region || each.region == observer_report.region) continue;
    if (!is_known_reachable(each.region, as, observer_report.region)) continue;
    ++known;
    if (each.state <= as) ++reached;
  }
  return 2 * reached < known;
}

VoteTally HealthVoteCounter::tally_votes_on_region(std::string_view region) const {
  struct Voice {
    Majority majority;
    std::optional<bool> sees_outside;
    bool has_edge = false;
    Observations heard;
  };
  std::map<std::string_view, Voice> voices;
  VoteTally count;
  const bool only_living = has_voter_in_live_region(region);
  for (const ProbeResultWithObserver& each : probe_results_from_other_regions(region)) {
    const RegionHealthState observed = each.observation->state;
    const RegionHealthState as =
        observed == RegionHealthState::kDead ? RegionHealthState::kIll : RegionHealthState::kUp;
    const bool is_of_dead = only_living && dead_.contains(each.report->region);
    if (observed != RegionHealthState::kUp &&
        (is_of_dead || is_observer_isolated(*each.report, region, as))) {
      count.abstain.push_back(each.report->observer);
      continue;
    }
    Voice& voice = voices[each.report->region];
    voice.majority.add(observed);
    if (each.report->has_external_connectivity)
      voice.sees_outside = voice.sees_outside.value_or(false) || *each.report->has_external_connectivity;
    voice.has_edge = voice.has_edge || each.report->is_edge;
    voice.heard.push_back(each);
  }
  Observations counted;
  for (const auto& [name, voice] : voices)
    counted.insert(counted.end(), voice.heard.begin(), voice.heard.end());
  count.addresses = count_address_votes(counted, probe_results_from_same_region(region));
  Majority all;
  for (const auto& [name, voice] : voices) {
    wire::RegionHealthVote& vote = count.votes.emplace_back();
    vote.region = name;
    vote.state = voice.majority.state();
    all.add(vote.state);
    const auto as_all = std::find_if(
        voice.heard.begin(), voice.heard.end(),
        [&](const ProbeResultWithObserver& each) { return each.observation->state == vote.state; });
    if (vote.state != RegionHealthState::kUp && as_all != voice.heard.end())
      vote.why = as_all->report->observer + ": " + as_all->observation->why;
    if (vote.state == RegionHealthState::kDead && !dead_.contains(vote.region))
      count.unreachable_from.push_back(vote.region);
  }
  count.is_inconclusive = voices.empty();
  count.is_conclusive = voices.size() > 1;
  count.state = all.state();
  if (voices.size() == 1 && count.state != RegionHealthState::kUp) {
    const Voice& voice = voices.begin()->second;
    adjust_tally_for_single_voter(region, voice.sees_outside.value_or(voice.has_edge), count);
  }
  if (count.state == RegionHealthState::kDead) count.unreachable_from.clear();
  return count;
}

// Returns the observations that control nodes and name servers make of their own region.
HealthVoteCounter::Observations HealthVoteCounter::probe_results_from_same_region(
    std::string_view region) const {
  Observations statements;
  const auto own = reports_by_region_.find(region);
  if (own == reports_by_region_.end()) return statements;
  for (const ObserverReport* observer_report : own->second) {
    for (const wire::HealthObservation& each : observer_report->observations) {
      if (each.region == region) statements.push_back({observer_report, &each});
    }
  }
  return statements;
}

bool HealthVoteCounter::has_reported_region_dead(std::string_view region, std::string_view other) const {
  const Observations& observed = probe_results_from_other_regions(other);
  return std::any_of(observed.begin(), observed.end(), [&](const ProbeResultWithObserver& each) {
    return each.report->region == region && !each.report->is_late &&
           each.observation->state == RegionHealthState::kDead;
  });
}

// Evaluates the tally when only one other region votes, and it finds `region` unhealthy.
//
// - The vote is conclusive only if every observer inside `region` has stopped reporting or also finds
//   `region`
//   dead. Otherwise an opposing vote may still arrive.
// - If the voter and `region` both still report and find each other dead, only the path between them has
//   failed. `region` then counts as up.
void HealthVoteCounter::adjust_tally_for_single_voter(std::string_view region, bool sees_outside,
                                                      VoteTally& count) const {
  count.is_inconclusive = !sees_outside;
  const auto own = reports_by_region_.find(region);
  count.is_conclusive =
      own == reports_by_region_.end() ||
      std::all_of(own->second.begin(), own->second.end(), [&](const ObserverReport* observer_report) {
        return observer_report->is_late || finds_dead(*observer_report, region);
      });
  if (count.state == RegionHealthState::kDead && !count.is_conclusive &&
      has_reported_region_dead(region, count.votes.front().region))
    count.state = RegionHealthState::kUp;
}

}  // namespace meridian::control
