#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/health/address_votes.h"
#include "control-plane/health/observer_report.h"
#include "lib/wire/verdict.h"

namespace meridian::control {

// The tally of the health votes on one region.
struct VoteTally {
  // True if the votes decide nothing, so the previous verdict stays. This happens if no region voted, or if
  // the only voter's own network may be broken.
  bool is_inconclusive = true;
  // True if no further votes are needed. That is the case if several regions voted. A single "unhealthy" vote
  // also suffices if the probed region has stopped sending reports.
  bool is_conclusive = false;
  wire::RegionHealthState state = wire::RegionHealthState::kUp;
  // Regions that cannot reach the probed region; empty if that region is dead.
  std::vector<std::string> unreachable_from;
  std::vector<wire::RegionHealthVote> votes;  // one vote per voting region
  std::vector<std::string> abstain;           // observers that abstain because their own connectivity is poor

  // Result of the vote on individual addresses; nullopt if no observer reaches the region.
  std::optional<AddressVoteResult> addresses;
};

// Tallies the observers' probe results into a health state for each region.
//
// - Each region has one vote, decided by the majority of its observers.
// - A region is down if there are at least two votes and a majority says so.
// - A single vote, as in a two-region fleet, decides only if the voting region's network is assumed to work:
//   either it has reached something outside the two regions, or it has edges and has not tried (an idle
//   standby region).
// - An observer that reaches fewer than half of the other live regions is isolated, and abstains.
// - A dead region's "ill" (degraded) or "dead" vote counts only if no live region votes. The reason: after a
//   partition heals, the cut-off region's observers need time to find the others alive.
//
// This object must not outlive the observer reports passed to it.
class HealthVoteCounter {
 public:
  using Regions = std::set<std::string, std::less<>>;

  // `dead` lists the regions that are dead according to the current verdicts.
  explicit HealthVoteCounter(std::span<const ObserverReport> observer_reports, Regions dead = {});
  VoteTally tally_votes_on_region(std::string_view region) const;

 private:
  using Observations = std::vector<ProbeResultWithObserver>;

  const Observations& probe_results_from_other_regions(std::string_view region) const;
  bool has_voter_in_live_region(std::string_view region) const;
  bool is_known_reachable(std::string_view region, wire::RegionHealthState as,
                          std::string_view without) const;
  bool is_observer_isolated(const ObserverReport& observer_report, std::string_view target_region,
                            wire::RegionHealthState as) const;
  Observations probe_results_from_same_region(std::string_view region) const;
  bool has_reported_region_dead(std::string_view region, std::string_view other) const;
  void adjust_tally_for_single_voter(std::string_view region, bool sees_outside, VoteTally& count) const;

  const Regions dead_;
  std::map<std::string, Observations, std::less<>> observations_by_target_;
  // Observer reports, keyed by the observer's region.
  std::map<std::string, std::vector<const ObserverReport*>, std::less<>> reports_by_region_;
};

}  // namespace meridian::control
