#include "lib/verdicts/health_vote_counter.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "lib/health/fault_reasons.h"
#include "lib/health/service_rank.h"
#include "lib/wire/text.h"

namespace meridian::verdicts {

using wire::RegionHealthState;

// An address, one of its ports, or a site at it.
struct HealthVoteCounter::Target {
  std::string site, address;
  std::uint16_t port = 0;

  ProbeScope scope() const { return {wire::family_index(address), port, address}; }
  auto operator<=>(const Target&) const = default;
};

// One observer's opinion on a region or a Target.
struct HealthVoteCounter::Ballot {
  ProbeResultWithObserver source;
  int severity = 0;  // 0 if the target works
  std::string_view why = {};
  Blame blame = Blame::kTarget;
  bool is_weak = false;        // a success that neither refutes a failure nor ends a verdict
  bool is_site_error = false;  // an answer that shows a defect of one site
  bool is_answer = false;      // any failure that is the content of a response
  bool is_implied = false;     // the failure of a whole region or address, counted for a part of it

  bool is_failure() const { return severity > 0; }
  bool may_be_due_to_load() const {
    return !health::is_refusal_reason(why) &&
           (!is_answer || health::is_network_reason(why) || why == health::kStrandedReason);
  }
  std::string evidence() const { return source.report->observer + ": " + std::string(why); }
};

struct HealthVoteCounter::Outcome {
  std::optional<Ballot> decision;
  std::vector<Ballot> votes;  // one for each location
  std::vector<std::string> abstain;
  std::string doubt;
  bool is_from_inside = false;
  bool is_refuted = false;
  bool is_implied = false;  // the failure is that of a whole region or address
  // The failure neither starts nor ends a verdict: it is that of one path, or few clients refute it.
  bool keeps_verdict = false;
  VoteClarity clarity = VoteClarity::kInDoubt;
};

namespace {

// Length limit for a fault's reason: a verdict lists one reason per fault and must fit in a log entry.
constexpr std::size_t kMaxFaultReasonBytes = 200;

int severity_of(wire::AddressFaultState state) { return 1 + static_cast<int>(state); }

// Returns the worst ballot that more than half of the ballots equal or exceed. For the error of a site, half
// suffice, because the other observers may not know the site.
template <class Ballots>
auto majority_ballot(Ballots ballots) {
  std::ranges::stable_sort(ballots, {}, [](const auto& each) { return each.severity; });
  const bool wins_tie = std::ranges::any_of(ballots, [](const auto& each) { return each.is_site_error; });
  const int median = ballots[(ballots.size() - (wins_tie ? 0 : 1)) / 2].severity;
  return std::ranges::min(
      ballots, {}, [median](const auto& each) { return std::pair(each.severity != median, each.blame); });
}

// Keeps only the ballots that `is_preferred` accepts. Returns false, and keeps all, if there is none.
template <class Ballots, class Predicate>
bool prefer_ballots(Ballots& ballots, const Predicate& is_preferred) {
  if (std::ranges::none_of(ballots, is_preferred)) return false;
  std::erase_if(ballots, [&](const auto& each) { return !is_preferred(each); });
  return true;
}

}  // namespace

void VoteTally::limit_clarity(VoteClarity limit) {
  clarity = std::min(clarity, limit);
  if (!addresses) return;
  for (auto& [target, each] : addresses->clarity) each = std::min(each, limit);
}

HealthVoteCounter::HealthVoteCounter(std::span<const ObserverReport> observer_reports, Regions dead,
                                     FaultyAddresses faulty_addresses, Regions overloaded)
    : dead_(std::move(dead)),
      overloaded_(std::move(overloaded)),
      faulty_addresses_(std::move(faulty_addresses)),
      reports_(observer_reports) {}

// Removes the failures that are not the target's or the path's, and marks the successes between lost probes.
void HealthVoteCounter::attribute_failures(std::vector<Ballot>& ballots, ProbeScope scope,
                                           Outcome& to) const {
  const bool is_served_to_living = std::ranges::any_of(ballots, [&](const Ballot& each) {
    return !each.is_failure() && !each.source.is_inside() && !dead_.contains(each.source.report->region);
  });
  for (Ballot& ballot : ballots) {
    const auto& [report, seen] = ballot.source;
    if (ballot.severity == 0 && path_state(*seen, scope) != wire::PathState::kLossy) continue;
    // The observers of a dead region may have been cut off until now.
    const bool is_outdated =
        is_served_to_living && !ballot.source.is_inside() && dead_.contains(report->region);
    ballot.blame =
        is_outdated ? Blame::kObserver : attribution_.attribute(ballot.source, scope, ballot.is_answer);
    ballot.is_weak =
        ballot.severity == 0 && (ballot.blame == Blame::kTarget || ballot.blame == Blame::kUnknown);
    to.is_refuted = to.is_refuted || ballot.blame == Blame::kRefuted;
    if (ballot.severity == 0) ballot.why = "probes are lost";
    if (ballot.blame != Blame::kObserver) to.doubt = ballot.evidence();
    if (ballot.severity > 0 && ballot.blame > Blame::kRefuted) to.abstain.push_back(report->observer);
  }
  // A refuted failure is no evidence of service, so it outvotes no failure that stands.
  const bool is_accused = std::ranges::any_of(
      ballots, [](const Ballot& each) { return each.severity > 0 && each.blame == Blame::kTarget; });
  // Nor does a success between lost probes bring back a dead region.
  for (Ballot& each : ballots) {
    if (is_accused && !each.is_failure() && dead_.contains(each.source.observation->region) &&
        path_state(*each.source.observation, scope) != wire::PathState::kSteady)
      each.is_weak = true;
  }
  std::erase_if(ballots, [&](const Ballot& each) {
    return each.severity > 0 && each.blame > (is_accused ? Blame::kPath : Blame::kRefuted);
  });
}

// Returns false if no ballot is known to come from outside the target's region.
bool HealthVoteCounter::prefer_outside_ballots(std::vector<Ballot>& ballots) {
  // A probe from inside a region does not cross its uplink, and an observer of unknown location may be
  // inside.
  const auto is_outside = [](const Ballot& each) {
    return each.source.report->is_located && !each.source.is_inside();
  };
  // A failure that shows even from inside is evidence against any observer that is served.
  const bool is_disputed = std::ranges::any_of(
      ballots, [&](const Ballot& each) { return is_outside(each) && !each.is_failure() && !each.is_weak; });
  const auto confirms = [&](const Ballot& each) {
    return is_disputed && each.source.is_inside() && each.is_failure();
  };
  prefer_ballots(ballots, [&](const Ballot& each) { return !each.source.is_inside() || confirms(each); });
  if (std::ranges::any_of(ballots, [](const Ballot& each) { return each.source.report->is_edge; }))
    prefer_ballots(ballots, [&](const Ballot& each) { return is_outside(each) || confirms(each); });
  return std::ranges::any_of(ballots, is_outside);
}

VoteClarity HealthVoteCounter::clarity_of_failure(const Ballot& decision, bool is_only_vote,
                                                  ProbeScope scope) const {
  const wire::HealthObservation& seen = *decision.source.observation;
  const wire::PathState path = path_state(seen, scope);
  // The observer may have compared the site with its own region, which may be about to be found closed.
  if (decision.is_site_error && attribution_.may_be_closed(decision.source.report->region))
    return VoteClarity::kFailsUnheard;
  // The observers of a dead region report their own outage for some seconds after it has ended.
  if (dead_.contains(decision.source.report->region) && !decision.source.is_inside() &&
      attribution_.may_object(seen.region, scope))
    return VoteClarity::kFailsUnheard;
  // A location that loses packets can miss one address and reach the next by chance.
  if (is_only_vote && !decision.is_answer && health::is_delay_reason(decision.why) &&
      !decision.source.is_inside() &&
      std::ranges::any_of(reports_.observers_in(decision.source.report->region),
                          [](const ObserverReport* each) {
                            return reported_connectivity(*each, {}) < wire::Connectivity::kUnknown;
                          }) &&
      path == wire::PathState::kSteady)
    return VoteClarity::kFailsUnheard;
  if (decision.is_site_error || path == wire::PathState::kSteady) return VoteClarity::kFails;
  if (is_only_vote && !decision.is_answer && attribution_.may_be_cut_off(decision.source, scope))
    return VoteClarity::kFailsUnheard;
  // Packet loss and delay take longer to show at the other end and at the origins than in probes.
  if (path != wire::PathState::kUnknown && seen.paths &&
      (path != wire::PathState::kFailing || seen.state == RegionHealthState::kIll ||
       !health::is_no_answer_reason(decision.why)))
    return VoteClarity::kFailsPartly;
  if (!is_only_vote) return VoteClarity::kFailsForSeveral;
  // A region has `is_conclusive` for the same purpose.
  return scope.family && attribution_.may_object(seen.region, scope) ? VoteClarity::kFailsAlone
                                                                     : VoteClarity::kFails;
}

HealthVoteCounter::Outcome HealthVoteCounter::decide(std::vector<Ballot> ballots, ProbeScope scope) const {
  Outcome outcome;
  attribute_failures(ballots, scope, outcome);
  outcome.is_from_inside = !prefer_outside_ballots(ballots);
  bool is_decidable = prefer_ballots(ballots, [](const Ballot& each) { return !each.is_weak; });

  std::map<std::string_view, std::vector<Ballot>> by_location;
  for (const Ballot& each : ballots) by_location[each.source.report->region].push_back(each);
  std::vector<Ballot> divided;
  for (auto& [location, cast] : by_location) {
    prefer_ballots(cast, [](const Ballot& each) { return each.is_site_error; });
    // Probes can pass between lost packets, so a failure that the clients confirm prevails.
    if (clients_.at(cast.front().source.observation->region, scope, !scope.address.empty()) ==
        wire::PathState::kLossy)
      prefer_ballots(cast, [](const Ballot& each) { return each.is_failure(); });
    // The observers of a location share the path, so if one is served, the others have faults of their own.
    const auto served = std::ranges::find_if_not(cast, &Ballot::is_failure);
    if (served != cast.end() && std::ranges::any_of(cast, &Ballot::is_failure))
      divided.push_back(*served);
    else
      outcome.votes.push_back(majority_ballot(std::move(cast)));
  }
  // An observer that is steadily served still contradicts a single location.
  if (outcome.votes.size() == 1 && scope.address.empty()) {
    std::ranges::copy_if(divided, std::back_inserter(outcome.votes), [&](const Ballot& each) {
      return path_state(*each.source.observation, scope) == wire::PathState::kSteady;
    });
  }
  const auto failures = static_cast<std::size_t>(std::ranges::count_if(outcome.votes, &Ballot::is_failure));
  const bool is_clear = 2 * failures < outcome.votes.size();
  // Packet loss does not show at all observers at once, so their disagreement ends no verdict.
  if (outcome.votes.empty() && std::ranges::any_of(ballots, [&](const Ballot& each) {
        return each.blame == Blame::kTarget &&
               path_state(*each.source.observation, scope) == wire::PathState::kLossy;
      }))
    is_decidable = false;
  if (outcome.votes.empty()) outcome.votes = divided;
  if (!is_decidable) return outcome;
  // Of equal votes, the first one decides how soon the failure counts.
  std::vector<Ballot> living_first = outcome.votes;
  std::stable_partition(living_first.begin(), living_first.end(),
                        [&](const Ballot& each) { return !dead_.contains(each.source.report->region); });
  Ballot& decision = outcome.decision.emplace(majority_ballot(std::move(living_first)));
  // A target that has lost its paths to most locations is at fault, but one path has two ends.
  outcome.keeps_verdict =
      decision.severity > 0 && decision.blame == Blame::kPath && outcome.votes.size() == 1;
  if (decision.severity > 0 && decision.blame == Blame::kRefuted)
    outcome.keeps_verdict =
        clients_.at(decision.source.observation->region, scope) == health::kRecentlyServed;
  if (outcome.keeps_verdict || decision.blame == Blame::kRefuted) decision.severity = 0;
  if (decision.severity > 0) {
    outcome.doubt.clear();
    const bool has_ended = std::ranges::none_of(outcome.votes, [](const Ballot& each) {
      return each.is_failure() && (each.is_answer || !each.source.observation->is_recovering);
    });
    outcome.clarity =
        has_ended ? VoteClarity::kHasFailed : clarity_of_failure(decision, failures == 1, scope);
    outcome.is_implied = std::ranges::all_of(ballots, &Ballot::is_implied);
    return outcome;
  }
  if (const auto outvoted = std::ranges::find_if(ballots, &Ballot::is_failure); outvoted != ballots.end())
    outcome.doubt = outvoted->evidence();
  if (is_clear && (!outcome.is_from_inside || outcome.abstain.empty())) outcome.clarity = VoteClarity::kWorks;
  return outcome;
}

VoteTally HealthVoteCounter::tally_votes_on_region(std::string_view region) const {
  VoteTally count = count_ballots(region);
  // A region that passes some probes must rank above those that pass none.
  if (count.state == RegionHealthState::kDead && count.clarity == VoteClarity::kFailsPartly &&
      is_last_resort(region))
    count.state = RegionHealthState::kIll;
  const double failed_share = doubts_.share_with_failures(region);
  if (failed_share == 0 && doubts_.has_evidence_of_service(region)) count.doubt.clear();
  if (count.finds_failure()) {
    if (attribution_.may_another_be_worse(region, count.state)) count.limit_clarity(VoteClarity::kFailsFirst);
    return count;
  }
  count.lack_of_evidence = doubts_.find_lack_of_evidence(region);
  if ((count.is_inconclusive || count.is_from_inside || !count.addresses) && is_last_resort(region)) {
    count.is_inconclusive = count.is_from_inside = false;
    count.is_last_resort = true;
    if (!count.addresses) count.addresses.emplace().only_decided = clients_.reporting_addresses(region);
  }
  count.failed_observer_share = failed_share;
  if (count.doubt.empty()) count.doubt = doubts_.find_doubt_in_clients(region);
  if (count.doubt.empty()) count.doubt = doubts_.find_doubt_in_observers(region);
  return count;
}

// A verdict outlasts its witnesses, but only while clients have a better region to go to.
bool HealthVoteCounter::is_last_resort(std::string_view region) const {
  bool has_others = false, do_all_fail = true;
  for (const auto& [other, seen] : reports_.observations_by_region()) {
    if (other == region) continue;
    const VoteTally count = count_ballots(other);
    has_others = true;
    if (count.state != RegionHealthState::kUp) continue;
    // A region without a verdict is better than one of which nothing good is known.
    const bool is_better = !count.is_inconclusive || (!dead_.contains(other) && !clients_.can_fetch(region));
    if (is_better && !count.finds_failure() && !clients_.has_lost_origins(other)) return false;
    do_all_fail = false;
  }
  return (has_others && do_all_fail && clients_.can_fetch(region)) || clients_.is_last_resort(region);
}

VoteTally HealthVoteCounter::count_ballots(std::string_view region) const {
  std::vector<Ballot> ballots;
  for (const ProbeResultWithObserver& each : reports_.observations_of(region))
    ballots.push_back({each, static_cast<int>(each.observation->state), each.observation->why});
  Outcome outcome = decide(std::move(ballots), {});
  VoteTally count;
  count.is_inconclusive = !outcome.decision || (outcome.keeps_verdict && dead_.contains(region));
  count.is_conclusive = outcome.votes.size() > 1 || !attribution_.may_object(region, {});
  count.is_from_inside = outcome.is_from_inside;
  count.is_refuted = outcome.is_refuted;
  count.clarity = outcome.clarity;
  if (outcome.decision) count.state = static_cast<RegionHealthState>(outcome.decision->severity);
  // All clients of an overloaded region at once would overload the next one. So whatever its load explains
  // makes it ill, which moves them in steps, and only to regions that are well.
  count.reports_overload = clients_.is_overloaded(region);
  const bool is_heard = std::ranges::any_of(reports_.observers_in(region), &ObserverReport::is_edge);
  count.is_overloaded = (is_heard ? count.reports_overload : overloaded_.contains(region)) &&
                        !reports_.refuses_connections(region);
  if (count.is_overloaded) count.state = std::min(count.state, RegionHealthState::kIll);
  // A dead region that passes some probes between lost ones has not recovered.
  if (outcome.decision && count.state == RegionHealthState::kIll &&
      count.clarity == VoteClarity::kFailsPartly && dead_.contains(region) && !count.is_from_inside &&
      !dead_.contains(outcome.decision->source.report->region))
    count.is_inconclusive = true;
  count.abstain = std::move(outcome.abstain);
  count.doubt = std::move(outcome.doubt);
  for (const Ballot& vote : outcome.votes) {
    const ObserverReport& voter = *vote.source.report;
    const RegionHealthState state = vote.source.observation->state;
    count.votes.push_back({voter.region, state, vote.severity > 0 ? vote.evidence() : ""});
    if (state == RegionHealthState::kDead && count.state != state && voter.is_located &&
        !vote.source.is_inside() && !doubts_.has_known_fault(voter) && !count.is_overloaded)
      count.unreachable_from.push_back(voter.region);
  }
  if (count.state != RegionHealthState::kDead) tally_votes_on_addresses(region, count);
  return count;
}

void HealthVoteCounter::tally_votes_on_addresses(std::string_view region, VoteTally& count) const {
  std::vector<ProbeResultWithObserver> voters;
  std::set<Target> targets;
  const auto client_ports = clients_.by_port(region);
  for (const ProbeResultWithObserver& each : reports_.observations_of(region)) {
    const wire::HealthObservation& seen = *each.observation;
    if (seen.state != RegionHealthState::kDead) count.addresses.emplace();
    if (!seen.faults) continue;
    voters.push_back(each);
    for (const std::string& address : seen.abstains) targets.insert({"", address});
    if (count.is_refuted) {
      for (const std::string& address : seen.dead_addresses) targets.insert({"", address});
    }
    for (const wire::AddressFault& fault : *seen.faults) {
      targets.insert({fault.site, fault.address, fault.port});
      if (fault.port != 0 || !fault.site.empty()) continue;
      // The clients of one port do not refute the failure of another, on which the region has many.
      for (const auto& [port, state] : client_ports) {
        if (state == wire::PathState::kSteady && port.family == wire::family_index(fault.address))
          targets.insert({"", fault.address, port.port});
      }
    }
  }
  // Clients that are served at one address and port refute no probes of another.
  const bool is_region_refuted = count.is_refuted;
  if (is_region_refuted) count.addresses.emplace();
  std::set<Target> without_clients;
  for (const auto& [address, port] : clients_.failing_ports(region))
    without_clients.insert({"", address, port});
  targets.insert(without_clients.begin(), without_clients.end());
  if (!count.addresses) return;
  // Probes can miss what the edge knows: a new observer takes an old delay for normal, and a site probe needs
  // another region to compare with.
  const std::vector<std::string> impaired = clients_.impaired_addresses(region);
  std::set<std::string> undecided(impaired.begin(), impaired.end());
  const auto is_overloaded = [&](const std::string& address) {
    return count.is_overloaded && !clients_.is_edge_silent(region, {wire::family_index(address), 0, address});
  };
  for (const Target& target : targets) {
    const auto& [site, address, port] = target;
    Outcome outcome = decide(ballots_on_address(voters, target), target.scope());
    if (outcome.is_implied && without_clients.contains(target))
      outcome.decision->severity = severity_of(wire::AddressFaultState::kFailing);
    else if (outcome.is_implied &&
             !(is_region_refuted && (clients_.is_edge_silent(region, target.scope()) ||
                                     clients_.at(region, target.scope()) >= wire::PathState::kLossy)))
      outcome = {};
    if (count.doubt.empty() && count.state == RegionHealthState::kUp && !doubts_.has_verdict(region, address))
      count.doubt = outcome.doubt;
    count.is_refuted = count.is_refuted || outcome.is_refuted;
    const int severity = outcome.decision ? outcome.decision->severity : 0;
    if (!outcome.decision || outcome.keeps_verdict ||
        (severity == 0 && outcome.is_from_inside && !count.is_from_inside))
      undecided.insert(address);
    if (outcome.is_refuted && site.empty() && std::ranges::all_of(outcome.votes, &Ballot::is_failure))
      count.addresses->unprobed.insert(address);
    VoteClarity& clarity = count.addresses->clarity[{site, address}];
    clarity = std::max(clarity, outcome.clarity);
    if (!outcome.decision || severity == 0) continue;
    if (is_overloaded(address) && outcome.decision->may_be_due_to_load()) {
      count.state = RegionHealthState::kIll;
      count.is_inconclusive = false;
      continue;
    }
    if (path_state(*outcome.decision->source.observation, target.scope()) == wire::PathState::kLossy)
      count.addresses->is_intermittent = true;
    const std::string of_port = port == 0 || !health::is_no_answer_reason(outcome.decision->why)
                                    ? ""
                                    : " (port " + std::to_string(port) + ")";
    count.addresses->faults.push_back(
        {address, site, static_cast<wire::AddressFaultState>(severity - 1),
         std::string(wire::truncate_utf8(outcome.decision->evidence() + of_port, kMaxFaultReasonBytes)),
         port == health::kCleartextPort && !outcome.is_implied ? port : std::uint16_t{0}});
  }
  // An overloaded edge loses its clients' packets and its origins too.
  for (wire::AddressFault& fault :
       count.is_overloaded ? std::vector<wire::AddressFault>() : clients_.reported_faults(region)) {
    // The edges that it is compared with may fail a moment later, so the fault must last.
    count.addresses->clarity[{"", fault.address}] = VoteClarity::kFailsPartly;
    count.addresses->faults.push_back(std::move(fault));
    count.doubt.clear();
  }
  health::keep_worst_faults(count.addresses->faults);
  // A fault from the time before the report of an overload may have had the same cause.
  std::erase_if(undecided, is_overloaded);
  count.addresses->undecided.assign(undecided.begin(), undecided.end());
}

std::vector<HealthVoteCounter::Ballot> HealthVoteCounter::ballots_on_address(
    std::span<const ProbeResultWithObserver> voters, const Target& target) const {
  const auto& [site, address, port] = target;
  std::vector<Ballot> ballots;
  for (const ProbeResultWithObserver& each : voters) {
    const wire::HealthObservation& seen = *each.observation;
    if (!seen.faults) continue;
    const auto is_of_target = [&](const wire::AddressFault& fault) {
      return fault.address == target.address && fault.site == target.site &&
             (fault.port == 0 || fault.port == target.port);
    };
    if (std::ranges::count(seen.abstains, address) > 0 && std::ranges::none_of(*seen.faults, is_of_target)) {
      // Slow probes may mean overload, for which clients leave gradually. Retransmissions show packet loss.
      const ProbeScope scope = target.scope();
      const bool is_ill = seen.state == RegionHealthState::kIll;
      const bool is_confirmed = clients_.do_most_suffer(seen.region, scope)
                                    ? is_ill || path_state(seen, scope) == wire::PathState::kLossy
                                    : is_ill && clients_.at(seen.region, scope) == wire::PathState::kFailing;
      if (site.empty() && is_confirmed)
        ballots.push_back({each, severity_of(wire::AddressFaultState::kFailing),
                           is_ill ? std::string_view(seen.why) : "probes are lost"});
      continue;
    }
    Ballot& ballot = ballots.emplace_back(Ballot{each});
    // An observer's failure of a whole region or address is also one of its parts.
    if (seen.state == RegionHealthState::kDead)
      ballot = {each, severity_of(wire::AddressFaultState::kDead), seen.why};
    ballot.is_implied = true;
    for (const wire::AddressFault& fault : *seen.faults) {
      const bool is_wider = fault.site.empty() && fault.state != wire::AddressFaultState::kDraining;
      // An edge is stranded as a whole, so that vote includes the evidence of the clients on all its ports.
      if ((fault.port != 0 || fault.why == health::kStrandedReason) && fault.port != port) continue;
      if (fault.address != address || !(fault.site == site || (is_wider && ballot.is_implied))) continue;
      ballot = {each, severity_of(fault.state), fault.why};
      ballot.is_implied = fault.site != site;
      ballot.is_site_error = !fault.site.empty() && !health::is_no_answer_reason(fault.why);
      // Served clients refute that an edge is stranded, and the errors that a proxy gives only to probes.
      const bool is_refutable = fault.why == health::kStrandedReason || seen.state == RegionHealthState::kIll;
      ballot.is_answer =
          !fault.site.empty()
              ? ballot.is_site_error || path_state(seen, target.scope()) == wire::PathState::kSteady
              : !health::is_network_reason(fault.why) &&
                    !(is_refutable && are_served(clients_.at(seen.region, target.scope())));
    }
    // An observer that cannot reach the address, or one of its ports, may miss the failure of a site.
    const bool misses_port = std::ranges::any_of(*seen.faults, [&](const wire::AddressFault& fault) {
      return fault.address == target.address && fault.port != 0;
    });
    if (!site.empty() && ballot.is_implied && (ballot.severity > 0 || misses_port)) ballots.pop_back();
  }
  // An older release probes less, so its success does not refute the failure that a newer one finds.
  const auto is_current = [](const Ballot& each) { return each.source.observation->paths.has_value(); };
  if (std::ranges::any_of(ballots, [&](const Ballot& each) { return is_current(each) && each.severity > 0; }))
    std::erase_if(ballots, [&](const Ballot& each) { return !is_current(each) && each.severity == 0; });
  return ballots;
}

}  // namespace meridian::verdicts
