#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/health/address_votes.h"
#include "control-plane/health/witness.h"
#include "lib/wire/verdict.h"

namespace meridian::control {

// The votes about one region, and what follows from them.
struct VoteTally {
  // No region votes, or only one that may not decide alone: the previous verdict stays.
  bool is_inconclusive = true;
  // No further votes are needed: several regions vote, or the region in question no longer reports.
  bool is_conclusive = false;
  wire::RegionState state = wire::RegionState::kUp;
  std::vector<std::string> unreachable_from;   // regions; none while the region is dead
  std::vector<wire::Vote> votes;               // by region
  std::vector<std::string> abstain;            // observers that see too little themselves
  std::optional<AddressVoteResult> addresses;  // nullopt if no observer reaches the region
};

// Counts the findings of observers. Each region has one vote, by the majority of its observers. A region is
// down when most votes say so, and these are at least two. A single vote, as in a fleet of two regions, does
// not decide while its edges try in vain to reach something outside the two. The vote of a region whose edges
// have not tried, such as an idle standby region, decides; a region without edges must have reached
// something. An observer that reaches fewer than half of the other regions which are known to live is lost
// itself, and abstains. An "ill" or "dead" from observers in a region that is dead for the fleet counts only
// where no other region votes: when it was cut off and returns, they need some time to find the others alive.
// Pure; lives no longer than the witnesses.
class HealthVoteCounter {
 public:
  using Regions = std::set<std::string, std::less<>>;

  // `dead`: the regions that are dead by the verdicts in force.
  explicit HealthVoteCounter(std::span<const ObserverReport> witnesses, Regions dead = {});
  VoteTally tally_region(std::string_view region) const;

 private:
  using Observations = std::vector<AttributedObservation>;

  const Observations& observations_of_region(std::string_view region) const;
  bool has_voter_in_live_region(std::string_view region) const;
  bool is_known_reachable(std::string_view region, wire::RegionState as, std::string_view without) const;
  bool is_observer_isolated(const ObserverReport& witness, std::string_view accused,
                            wire::RegionState as) const;
  Observations internal_observations(std::string_view region) const;
  bool reports_other_dead(std::string_view region, std::string_view other) const;
  void evaluate_single_vote(std::string_view region, bool sees_outside, VoteTally& count) const;

  const Regions dead_;
  std::map<std::string, Observations, std::less<>> about_;
  std::map<std::string, std::vector<const ObserverReport*>, std::less<>> witnesses_;  // by their own region
};

}  // namespace meridian::control
