#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/verdicts/doubt_delay.h"
#include "lib/verdicts/fault_attribution.h"
#include "lib/verdicts/observer_report.h"
#include "lib/verdicts/region_doubts.h"
#include "lib/wire/verdict.h"

namespace meridian::verdicts {

using SiteAndAddress = std::pair<std::string, std::string>;

// The outcome of the vote on the individual addresses of one region.
struct AddressVoteResult {
  std::vector<wire::AddressFault> faults;              // sorted by site and address
  std::vector<std::string> undecided;                  // addresses on which the votes decide nothing; sorted
  std::map<SiteAndAddress, VoteClarity> clarity = {};  // of those that some observer does not find working
  bool is_intermittent = false;  // true if probes of a faulty address pass and fail in turn
  std::optional<std::set<std::string>> only_decided = {};  // if set, all other addresses are undecided
  // Only clients vouch for these addresses, which says nothing about any one site.
  std::set<std::string> unprobed = {};

  bool is_undecided(const std::string& address) const {
    return only_decided ? !only_decided->contains(address) : std::ranges::binary_search(undecided, address);
  }
};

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
  // True if no voter is known to be outside the region. A success then proves nothing about its uplink.
  bool is_from_inside = false;
  // Evidence of a failure that is outvoted or cannot be attributed; empty if there is none.
  std::string doubt = {};
  bool is_refuted = false;                    // true if the region's real clients refute a failed probe
  VoteClarity clarity = VoteClarity::kWorks;  // of `state`
  // Says why neither probes nor clients show that the region serves; empty if they do.
  std::string lack_of_evidence = {};
  double failed_observer_share = 0;  // see RegionDoubts::share_with_failures()
  bool is_of_new_region = false;     // gives the region's verdicts `is_new`, until votes find it up
  bool is_last_resort = false;       // see wire::RegionHealthVerdict
  bool reports_overload = false;     // see ClientExperience::is_overloaded()
  bool is_overloaded = false;        // true if the count attributes slow and missing responses to that

  bool finds_failure() const {
    return state != wire::RegionHealthState::kUp || (addresses && !addresses->faults.empty());
  }
  // Makes the failures of the region and its addresses wait at least as long as one of this clarity.
  void limit_clarity(VoteClarity limit);
};

// Counts the votes on regions, addresses and sites, all by one rule: a failure counts unless FaultAttribution
// finds that it may be the observer's, each location has one vote, and the majority decides.
//
// This object must not outlive the observer reports passed to it.
class HealthVoteCounter {
 public:
  using Regions = std::set<std::string, std::less<>>;

  // By the current verdicts, the regions in `dead` are dead. Those in `overloaded` have just reported an
  // overload, which may since have delayed their reports.
  explicit HealthVoteCounter(std::span<const ObserverReport> observer_reports, Regions dead = {},
                             FaultyAddresses faulty_addresses = {}, Regions overloaded = {});
  HealthVoteCounter(const HealthVoteCounter&) = delete;
  HealthVoteCounter& operator=(const HealthVoteCounter&) = delete;

  VoteTally tally_votes_on_region(std::string_view region) const;
  const ClientExperience& clients() const { return clients_; }
  const std::vector<ProbeResultWithObserver>& observations_of(std::string_view region) const {
    return reports_.observations_of(region);
  }

 private:
  struct Target;
  struct Ballot;
  struct Outcome;

  VoteTally count_ballots(std::string_view region) const;
  bool is_last_resort(std::string_view region) const;
  Outcome decide(std::vector<Ballot> ballots, ProbeScope scope) const;
  static bool prefer_outside_ballots(std::vector<Ballot>& ballots);
  VoteClarity clarity_of_failure(const Ballot& decision, bool is_only_vote, ProbeScope scope) const;
  void attribute_failures(std::vector<Ballot>& ballots, ProbeScope scope, Outcome& to) const;
  void tally_votes_on_addresses(std::string_view region, VoteTally& count) const;
  std::vector<Ballot> ballots_on_address(std::span<const ProbeResultWithObserver> voters,
                                         const Target& target) const;

  const Regions dead_, overloaded_;
  const FaultyAddresses faulty_addresses_;
  const ReportIndex reports_;
  const ClientExperience clients_{reports_};
  const FaultAttribution attribution_{reports_, clients_, dead_};
  const RegionDoubts doubts_{reports_, clients_, dead_, faulty_addresses_};
};

}  // namespace meridian::verdicts
