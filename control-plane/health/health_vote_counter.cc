#include "control-plane/health/health_vote_counter.h"

#include <algorithm>
#include <array>
#include <utility>

namespace meridian::control {
namespace {

using wire::RegionState;

bool finds_dead(const ObserverReport& witness, std::string_view region) {
  return std::any_of(witness.observations.begin(), witness.observations.end(),
                     [&](const wire::Observation& each) {
                       return each.region == region && each.state == RegionState::kDead;
                     });
}

// Counts votes and yields the worst state that a majority agrees on, where a vote for dead also counts as
// ill.
class Majority {
 public:
  void add(RegionState state) { ++counts_[static_cast<std::size_t>(state)]; }
  std::size_t voices() const { return counts_[0] + counts_[1] + counts_[2]; }
  RegionState state() const {
    if (2 * counts_[2] > voices()) return RegionState::kDead;
    return 2 * (counts_[1] + counts_[2]) > voices() ? RegionState::kIll : RegionState::kUp;
  }

 private:
  std::array<std::size_t, 3> counts_ = {};
};

}  // namespace

HealthVoteCounter::HealthVoteCounter(std::span<const ObserverReport> witnesses, Regions dead)
    : dead_(std::move(dead)) {
  for (const ObserverReport& witness : witnesses) {
    witnesses_[witness.region].push_back(&witness);
    for (const wire::Observation& each : witness.observations) {
      if (each.region != witness.region) about_[each.region].push_back({&witness, &each});
    }
  }
}

const HealthVoteCounter::Observations& HealthVoteCounter::observations_of_region(
    std::string_view region) const {
  static const Observations kNone;
  const auto found = about_.find(region);
  return found == about_.end() ? kNone : found->second;
}

bool HealthVoteCounter::has_voter_in_live_region(std::string_view region) const {
  const Observations& said = observations_of_region(region);
  return std::any_of(said.begin(), said.end(),
                     [&](const AttributedObservation& each) { return !dead_.contains(each.report->region); });
}

// Returns true if the region is known to be in state `as` or better, from its own reports or from observers
// outside region `without`.
bool HealthVoteCounter::is_known_reachable(std::string_view region, RegionState as,
                                           std::string_view without) const {
  const auto own = witnesses_.find(region);
  const bool reports = own != witnesses_.end() &&
                       std::any_of(own->second.begin(), own->second.end(),
                                   [](const ObserverReport* w) { return w->is_edge && !w->is_late; });
  if (reports && as == RegionState::kIll) return true;
  std::size_t yes = 0, no = 0;
  for (const AttributedObservation& each : observations_of_region(region)) {
    if (each.report->region != without) ++(each.observation->state <= as ? yes : no);
  }
  return yes > 0 && yes >= no;
}

// Returns true if the observer reaches fewer than half of the other regions known to be reachable. `as` is
// the worst state that counts as reached.
bool HealthVoteCounter::is_observer_isolated(const ObserverReport& witness, std::string_view accused,
                                             RegionState as) const {
  std::size_t known = 0, reached = 0;
  for (const wire::Observation& each : witness.observations) {
    if (each.region == accused || each.region == witness.region) continue;
    if (!is_known_reachable(each.region, as, witness.region)) continue;
    ++known;
    if (each.state <= as) ++reached;
  }
  return 2 * reached < known;
}

VoteTally HealthVoteCounter::tally_region(std::string_view region) const {
  struct Voice {
    Majority majority;
    std::optional<bool> sees_outside;
    bool has_edge = false;
    Observations heard;
  };
  std::map<std::string_view, Voice> voices;
  VoteTally count;
  const bool only_living = has_voter_in_live_region(region);
  for (const AttributedObservation& each : observations_of_region(region)) {
    const RegionState said = each.observation->state;
    const RegionState as = said == RegionState::kDead ? RegionState::kIll : RegionState::kUp;
    const bool is_of_dead = only_living && dead_.contains(each.report->region);
    if (said != RegionState::kUp && (is_of_dead || is_observer_isolated(*each.report, region, as))) {
      count.abstain.push_back(each.report->observer);
      continue;
    }
    Voice& voice = voices[each.report->region];
    voice.majority.add(said);
    if (each.report->has_external_connectivity)
      voice.sees_outside = voice.sees_outside.value_or(false) || *each.report->has_external_connectivity;
    voice.has_edge = voice.has_edge || each.report->is_edge;
    voice.heard.push_back(each);
  }
  Observations counted;
  for (const auto& [name, voice] : voices)
    counted.insert(counted.end(), voice.heard.begin(), voice.heard.end());
  count.addresses = count_address_votes(counted, internal_observations(region));
  Majority all;
  for (const auto& [name, voice] : voices) {
    wire::Vote& vote = count.votes.emplace_back();
    vote.region = name;
    vote.state = voice.majority.state();
    all.add(vote.state);
    const auto as_all = std::find_if(
        voice.heard.begin(), voice.heard.end(),
        [&](const AttributedObservation& each) { return each.observation->state == vote.state; });
    if (vote.state != RegionState::kUp && as_all != voice.heard.end())
      vote.why = as_all->report->observer + ": " + as_all->observation->why;
    if (vote.state == RegionState::kDead && !dead_.contains(vote.region))
      count.unreachable_from.push_back(vote.region);
  }
  count.is_inconclusive = voices.empty();
  count.is_conclusive = voices.size() > 1;
  count.state = all.state();
  if (voices.size() == 1 && count.state != RegionState::kUp) {
    const Voice& voice = voices.begin()->second;
    evaluate_single_vote(region, voice.sees_outside.value_or(voice.has_edge), count);
  }
  if (count.state == RegionState::kDead) count.unreachable_from.clear();
  return count;
}

// Returns the observations that control nodes and name servers make of their own region.
HealthVoteCounter::Observations HealthVoteCounter::internal_observations(std::string_view region) const {
  Observations statements;
  const auto own = witnesses_.find(region);
  if (own == witnesses_.end()) return statements;
  for (const ObserverReport* witness : own->second) {
    for (const wire::Observation& each : witness->observations) {
      if (each.region == region) statements.push_back({witness, &each});
    }
  }
  return statements;
}

bool HealthVoteCounter::reports_other_dead(std::string_view region, std::string_view other) const {
  const Observations& said = observations_of_region(other);
  return std::any_of(said.begin(), said.end(), [&](const AttributedObservation& each) {
    return each.report->region == region && !each.report->is_late &&
           each.observation->state == RegionState::kDead;
  });
}

// Decides whether a single vote is conclusive. Two regions that both still report and find each other dead
// have only lost the path between them. While the suspected region still reports, its vote may yet arrive,
// unless its own nodes cannot reach its edges either.
void HealthVoteCounter::evaluate_single_vote(std::string_view region, bool sees_outside,
                                             VoteTally& count) const {
  count.is_inconclusive = !sees_outside;
  const auto own = witnesses_.find(region);
  count.is_conclusive =
      own == witnesses_.end() ||
      std::all_of(own->second.begin(), own->second.end(), [&](const ObserverReport* witness) {
        return witness->is_late || finds_dead(*witness, region);
      });
  if (count.state == RegionState::kDead && !count.is_conclusive &&
      reports_other_dead(region, count.votes.front().region))
    count.state = RegionState::kUp;
}

}  // namespace meridian::control
