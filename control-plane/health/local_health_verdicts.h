#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "control-plane/health/health_hysteresis.h"
#include "control-plane/health/observer_report.h"
#include "lib/wire/verdict.h"

namespace meridian::control {

// Region health verdicts that the name servers reach themselves, so that a dead region leaves the steering
// map even if the leader failed with it. Votes are counted as on the leader. Only dead regions and address
// faults are decided here; the rest comes from the leader. The caller supplies monotonic time.
class LocalHealthVerdicts {
 public:
  // Warm-up period after startup, long enough to receive two reports from each neighbour.
  static constexpr std::int64_t kWarmupMs = 1500;

  LocalHealthVerdicts();
  void set_probe_interval(std::int64_t interval_ms) { hysteresis_.set_probe_interval(interval_ms); }

  // Imports dead regions and address faults from the leader, or from this node's previous run. They stay in
  // effect until the votes contradict them.
  void import_verdicts(std::span<const wire::Verdict> verdicts, std::int64_t now_ms);
  // For regions on which no name server votes, applies the verdicts of a reachable leader. They stay in
  // effect if the leader becomes unreachable again.
  void apply_leader_verdicts(std::span<const wire::Verdict> leaders);
  // Counts the votes and updates the verdicts, erasing regions that are not in `regions`. Returns true if
  // anything changed.
  bool count_votes(std::span<const ObserverReport> observer_reports, std::span<const std::string> regions,
                   std::int64_t now_ms);

  // Returns the local verdicts on regions that are or were dead or faulty, except those that the leader has
  // overruled.
  std::vector<wire::Verdict> local_verdicts() const;
  // Returns the effective verdicts: the leader's merged with the local verdicts. While the leader is
  // reachable, a region is dead if either source reports it dead; otherwise local votes alone can restore a
  // region.
  std::vector<wire::Verdict> merge_with_leader_verdicts(std::span<const wire::Verdict> leaders,
                                                        bool is_leader_reachable) const;

 private:
  static constexpr std::int64_t kLongAgoMs = -HealthHysteresis::kRelapseMs;
  struct RegionRecord {
    wire::Verdict verdict;
    std::int64_t since_ms = kLongAgoMs;
    bool has_votes = false;
    bool is_overruled = false;  // the leader has since found the region alive, and there are no local votes

    // Addresses of the region on which no name server has voted; nullopt means all addresses.
    std::optional<std::vector<std::string>> undecided = {};
  };
  void import_faults(const wire::Verdict& verdict);
  static void drop_unconfirmed_faults(std::span<const wire::Verdict> leaders, RegionRecord& known);

  HealthHysteresis hysteresis_;
  std::map<std::string, RegionRecord, std::less<>> known_;
};

}  // namespace meridian::control
