#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "lib/verdicts/health_hysteresis.h"
#include "lib/verdicts/observer_report.h"
#include "lib/wire/verdict.h"

namespace meridian::verdicts {

// Region health verdicts that the name servers compute themselves. They remove a dead region from DNS even if
// the control plane's leader went down in the same outage.
//
// Votes are counted as on the leader. Only dead regions and faulty addresses are decided here; the rest comes
// from the leader. The caller supplies monotonic time.
class LocalHealthVerdicts {
 public:
  // No verdict changes for this long after startup. That is enough to receive probe results twice from each
  // neighbouring name server.
  static constexpr std::int64_t kWarmupMs = 1500;

  LocalHealthVerdicts();
  void set_probe_interval(std::int64_t interval_ms) { hysteresis_.set_probe_interval(interval_ms); }

  // Imports dead regions and address faults from the leader's verdicts, or from verdicts saved before a
  // restart. They stay in effect until the name servers' health votes contradict them.
  void import_verdicts(std::span<const wire::RegionHealthVerdict> verdicts, std::int64_t now_ms);
  // Lets the leader's verdicts decide for regions on which no name server votes. Call while the leader is
  // reachable. The result stays in effect if the leader later becomes unreachable.
  void apply_leader_verdicts(std::span<const wire::RegionHealthVerdict> leaders);
  // Lets each region that the name servers now find alive stay so until the leader has a newer verdict. Call
  // while waiting for the leader is of no use: it is unreachable, or leaves no region alive.
  void confirm_recoveries();
  // Counts the votes and updates the verdicts, erasing regions that are not in `regions`. Returns true if
  // anything changed.
  bool count_votes(std::span<const ObserverReport> observer_reports, std::span<const std::string> regions,
                   std::int64_t now_ms);

  // Returns the name servers' current verdict for each region that has ever been dead or had a faulty
  // address. Omits a "dead" verdict if no name server votes on the region and the leader finds it alive.
  std::vector<wire::RegionHealthVerdict> local_verdicts() const;
  // Merges the leader's verdicts with the local ones, and returns the result. While the leader is reachable,
  // a region is dead if either source says so, except after confirm_recoveries(). While the leader is
  // unreachable, the name servers' votes alone can declare a region alive again.
  std::vector<wire::RegionHealthVerdict> merge_with_leader_verdicts(
      std::span<const wire::RegionHealthVerdict> leaders, bool is_leader_reachable) const;
  // Returns true if the last count had reports on the region, and has not found the verdict's failures.
  // A name server that has just been cut off together with the region has seen its death in that way.
  bool disputes(const wire::RegionHealthVerdict& verdict) const;
  // Returns the regions whose failed probes the last count has dismissed, because their clients are served.
  std::set<std::string> refuted_regions() const;

 private:
  static constexpr std::int64_t kLongAgoMs = -HealthHysteresis::kRelapseMs;
  struct RegionRecord {
    wire::RegionHealthVerdict verdict;
    std::int64_t since_ms = kLongAgoMs;
    bool has_votes = false;
    // True if our "dead" verdict is ignored: no name server votes, and the leader disagrees.
    bool is_overruled = false;

    // The region's addresses for which no name server has a probe result. nullopt means that this holds for
    // all its addresses.
    std::optional<std::vector<std::string>> undecided = {};
    std::int64_t failed_ms = kLongAgoMs;  // the last count that found the region ill or dead
  };
  static bool update_and_check_votes(const VoteTally& all, const VoteTally& reduced, std::int64_t now_ms,
                                     RegionRecord& known);
  VoteTally tally(const HealthVoteCounter& poll, const std::string& region);
  void track_isolation(const ObserverReport& self, const ClientExperience& clients, std::int64_t now_ms);
  void import_faults(const wire::RegionHealthVerdict& verdict);
  static void drop_unconfirmed_faults(std::span<const wire::RegionHealthVerdict> leaders,
                                      RegionRecord& known);

  HealthHysteresis hysteresis_;
  std::map<std::string, VoteTally> tallies_;  // of the last count, by region
  // Whether an observer that may be inside a region has seen it fail since it last had no verdict.
  std::map<std::string, bool> seen_inside_;
  // The name server's own region, from when both have lost the origins until the leader can be heard again.
  std::string cut_off_region_;
  std::int64_t cut_off_ms_ = kLongAgoMs;
  std::set<std::string> recovered_;  // see confirm_recoveries()
  std::map<std::string, RegionRecord, std::less<>> known_;
};

}  // namespace meridian::verdicts
