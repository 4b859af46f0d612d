#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "control-plane/health/judge.h"
#include "control-plane/health/witness.h"
#include "lib/wire/verdict.h"

namespace meridian::control {

// The regions that the name servers themselves find dead, so that a region leaves the map also when the
// leader died with it. The votes count as the leader counts them. Everything else that a verdict says is the
// leader's. Pure; the caller gives the time, by a monotonic clock.
class LocalHealthVerdicts {
 public:
  // How long a node that has just started only listens: by then each neighbour has told it twice.
  static constexpr std::int64_t kWarmupMs = 1500;

  LocalHealthVerdicts();
  void set_probe_interval(std::int64_t interval_ms) { hysteresis_.set_probe_interval(interval_ms); }

  // Regions that the leader, or this node in an earlier run, has found dead stay dead until the votes say
  // otherwise. The same holds for address faults.
  void import_verdicts(std::span<const wire::Verdict> verdicts, std::int64_t now_ms);
  // Takes the verdicts of a reachable leader. For regions without votes they apply from now on, also when the
  // leader is unreachable again.
  void apply_leader_verdicts(std::span<const wire::Verdict> leaders);
  // True: something has changed. Regions that are not among these are forgotten.
  bool count_votes(std::span<const ObserverReport> witnesses, std::span<const std::string> regions,
                   std::int64_t now_ms);

  // The verdicts on regions that are dead or have faults, or did, without those that the leader has
  // overruled.
  std::vector<wire::Verdict> local_verdicts() const;
  // The verdicts in force: the leader's, merged with these. While the leader can be heard, a region is dead
  // if either says so; without it, the votes alone bring a region back.
  std::vector<wire::Verdict> merged_with_leader(std::span<const wire::Verdict> leaders,
                                                bool is_leader_reachable) const;

 private:
  static constexpr std::int64_t kLongAgoMs = -HealthHysteresis::kRelapseMs;
  struct RegionRecord {
    wire::Verdict verdict;
    std::int64_t since_ms = kLongAgoMs;
    bool has_votes = false;
    bool is_overruled = false;  // the leader has found the region alive since, and nobody has voted
    // The addresses without votes; nullopt: all of them.
    std::optional<std::vector<std::string>> undecided = {};
  };
  void import_faults(const wire::Verdict& verdict);
  static void drop_unconfirmed_faults(std::span<const wire::Verdict> leaders, RegionRecord& known);

  HealthHysteresis hysteresis_;
  std::map<std::string, RegionRecord, std::less<>> known_;
};

}  // namespace meridian::control
