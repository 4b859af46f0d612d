#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/health/fault_hold.h"
#include "control-plane/health/poll.h"
#include "lib/wire/verdict.h"

namespace meridian::control {

// Decides when a count of votes becomes a verdict. A region is declared down at once. An improvement, or a
// change that concerns only some places, must last for a while, and longer after each relapse, so that a
// region which flaps stays out. The verdicts in force are in the log, and this class keeps only the time
// since which the votes have differed from them. The caller gives the time, by a monotonic clock. Pure.
class HealthHysteresis {
 public:
  // A region that becomes worse so soon after it has become better has had a relapse, whatever its state.
  static constexpr std::int64_t kRelapseMs = 600'000;
  // How long a region must be better after the first relapse; twice as long after each further one.
  static constexpr std::int64_t kFirstHoldMs = 10'000;
  static constexpr std::int64_t kMaxHoldMs = 320'000;

  // `interval_ms`: between two probes of an observer. `listen_ms`: how long a node that has just started only
  // listens, because the first votes that it receives need not be those of the majority.
  HealthHysteresis(std::int64_t interval_ms, std::int64_t listen_ms)
      : settle_ms_(2 * interval_ms), warmup_ms_(listen_ms) {}
  void set_probe_interval(std::int64_t interval_ms) { settle_ms_ = 2 * interval_ms; }
  // The node was cut off: it only listens for a while, as after its start.
  void restart_warmup() { warmup_start_ms_.reset(); }

  // The verdict that replaces the one in force, which is nullptr for a region that was never lost, and else
  // `age_ms` old by the log: this node may have started since. Returns nullopt if the verdict does not
  // change. Call often, also when nothing is to be written.
  std::optional<wire::Verdict> next_verdict(const std::string& region, const wire::Verdict* in_force,
                                            std::int64_t age_ms, const VoteTally& count, std::int64_t now_ms);
  // Forgets the regions that are not among these.
  template <class Regions>
  void retain_regions(const Regions& regions) {
    std::erase_if(regions_, [&](const auto& each) { return !regions.contains(each.first); });
    std::erase_if(faults_, [&](const auto& each) { return !regions.contains(each.first); });
  }

 private:
  struct Region {
    wire::RegionState state = wire::RegionState::kUp;  // in force
    std::vector<std::string> unreachable_from;
    bool has_improved = false;  // by the last change
    std::string other;          // the state that the votes give instead; empty: none
    std::int64_t other_since_ms = 0;
  };
  std::optional<wire::Verdict> next_state_verdict(const std::string& region, const wire::Verdict* in_force,
                                                  std::int64_t age_ms, const VoteTally& count,
                                                  std::int64_t now_ms);
  std::int64_t hold_time_ms(const wire::Verdict& in_force, const VoteTally& count) const;

  std::int64_t settle_ms_;
  std::int64_t warmup_ms_;
  std::optional<std::int64_t> warmup_start_ms_;
  std::map<std::string, Region> regions_;
  std::map<std::string, FaultHysteresis> faults_;  // by region
};

}  // namespace meridian::control
