#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lib/verdicts/fault_hysteresis.h"
#include "lib/verdicts/health_vote_counter.h"
#include "lib/wire/verdict.h"

namespace meridian::verdicts {

// Turns vote tallies into region health verdicts, with hysteresis.
//
// - A region is declared down at once.
// - A recovery must first persist for a hold time. So must a change in which regions can reach it.
// - The hold time grows each time the region fails again, so that a flapping region gets no clients.
//
// The current verdicts are stored in the log; this class only tracks how long the votes have differed from
// them. The caller supplies monotonic time.
class HealthHysteresis {
 public:
  // A region counts as flapping if its health worsens again within this time after any improvement. Each such
  // event is called a relapse.
  static constexpr std::int64_t kRelapseMs = 600'000;
  // How long a region must stay healthy to count as recovered, once it has failed again within kRelapseMs of
  // a recovery. Doubles with each further such failure.
  static constexpr std::int64_t kFirstHoldMs = 10'000;
  static constexpr std::int64_t kMaxHoldMs = 320'000;

  // `interval_ms` is the observers' probe interval. `warmup_ms` is the warm-up period after startup during
  // which no verdict changes, because the first votes to arrive may not represent the majority.
  HealthHysteresis(std::int64_t interval_ms, std::int64_t warmup_ms)
      : settle_ms_(2 * interval_ms), warmup_ms_(warmup_ms) {}
  void set_probe_interval(std::int64_t interval_ms) { settle_ms_ = 2 * interval_ms; }
  // Restarts the warm-up period, during which no verdict changes. Call after this node was partitioned.
  void restart_warmup() { warmup_start_ms_.reset(); }

  // Returns the region's new health verdict, or nullopt if it is unchanged. `in_force` is the current
  // verdict, or nullptr if the region has never had one. `age_ms` is that verdict's age according to the log,
  // because it may predate this process. Call regularly, even when no verdict will be written.
  std::optional<wire::RegionHealthVerdict> verdict_if_changed(const std::string& region,
                                                              const wire::RegionHealthVerdict* in_force,
                                                              std::int64_t age_ms, const VoteTally& count,
                                                              std::int64_t now_ms);
  bool is_beyond_doubt(const std::string& region) const {
    const auto found = regions_.find(region);
    return found != regions_.end() && found->second.doubt.is_over();
  }
  bool is_beyond_doubt(const std::string& region, const wire::AddressFault& fault) const {
    const auto found = faults_.find(region);
    return found == faults_.end() || found->second.is_beyond_doubt(fault);
  }
  // Returns true during the warm-up, and during the hold time of a recovery after it.
  bool is_catching_up(std::int64_t now_ms) const {
    return now_ms - warmup_start_ms_.value_or(now_ms) < warmup_ms_ + 2 * settle_ms_;
  }
  // Returns the regions that have reported an overload a moment ago.
  HealthVoteCounter::Regions overloaded_regions(std::int64_t now_ms) const;
  bool has_counted(const std::string& region) const { return regions_.contains(region); }
  // Erases the state of all regions that are not in `regions`.
  template <class Regions>
  void erase_regions_not_in(const Regions& regions) {
    std::erase_if(regions_, [&](const auto& each) { return !regions.contains(each.first); });
    std::erase_if(overloaded_ms_, [&](const auto& each) { return !regions.contains(each.first); });
    std::erase_if(faults_, [&](const auto& each) { return !regions.contains(each.first); });
  }

 private:
  struct Region {
    wire::RegionHealthState state = wire::RegionHealthState::kUp;  // state in the current verdict
    std::vector<std::string> unreachable_from;
    bool has_improved = false;  // the last change was an improvement
    std::string
        pending_change;  // description of the pending change that the votes call for; empty if there is none
    std::int64_t pending_since_ms = 0;
    RestartAllowance restarts = {};
    bool is_new = false;
    DoubtDelay doubt = {};
    std::optional<std::int64_t> outside_vote_ms = {};  // the last vote from outside the region
    bool is_intermittent = false;  // see AddressVoteResult; covers the time of the current verdict
  };
  std::optional<wire::RegionHealthVerdict> verdict_if_region_state_changed(
      const std::string& region, const wire::RegionHealthVerdict* in_force, std::int64_t age_ms,
      const VoteTally& count, std::int64_t now_ms);
  bool are_all_down() const;
  bool awaits_other_recoveries(const Region& region, std::int64_t now_ms) const;
  std::int64_t required_hold_time_ms(const wire::RegionHealthVerdict& in_force, const VoteTally& count) const;

  std::int64_t settle_ms_;
  std::int64_t warmup_ms_;
  std::optional<std::int64_t> warmup_start_ms_;
  std::map<std::string, Region> regions_;
  std::map<std::string, FaultHysteresis> faults_;      // keyed by region name
  std::map<std::string, std::int64_t> overloaded_ms_;  // the last report of an overload, by region
};

}  // namespace meridian::verdicts
