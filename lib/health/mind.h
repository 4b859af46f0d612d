#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lib/wire/verdict.h"

namespace meridian::health {

// How regions are observed: the block `health` of a fleet's document.
struct HealthCheckRules {
  std::int64_t interval_ms = 1000;
  std::int64_t timeout_ms = 2000;
  unsigned fall = 3;           // failures that make a region ill or dead
  unsigned rise = 5;           // successes in a row that make it well again
  std::int64_t slow_ms = 400;  // an answer that takes so much longer than usual is a failure
  bool operator==(const HealthCheckRules&) const = default;
};

// The outcome of one probe.
struct ProbeResult {
  int status = 0;  // of the answer; 0: there was none
  std::int64_t latency_ms = 0;
  std::string why = {};  // there was no answer
};

// One observer's view of one address. Failures need not come in a row: `fall` of the last 2 x fall - 1
// probes are enough, because a region that fails every other request is ill too. Pure; plain value.
class ProbeState {
 public:
  // Answers that have been slow for so long, without any other outcome, are usual from then on: the way to
  // the region has changed.
  static constexpr std::int64_t kBaselineResetMs = 600'000;

  explicit ProbeState(const HealthCheckRules& rules) : rules_(rules) {}
  // Changes the rules for later probes. The current opinion stays.
  void set_rules(const HealthCheckRules& rules) { rules_ = rules; }

  void record_probe(const ProbeResult& probe);
  // Whether the observer has an opinion at all. An observer that has just started must not say "up" of a
  // region that the others have long found dead.
  bool is_state_known() const { return has_ever_succeeded_ || state_ != wire::RegionState::kUp; }
  // Whether the region has ever answered well.
  bool has_ever_succeeded() const { return has_ever_succeeded_; }
  // Returns true if the last probe got a response, with any status.
  bool last_probe_answered() const { return has_probed_ && (silent_ & 1) == 0; }
  // Returns true if the last probe was good.
  bool last_probe_succeeded() const { return has_probed_ && (failed_ & 1) == 0; }
  // Returns true if no probe has failed for longer than a recovery takes.
  bool is_stably_healthy() const {
    return has_ever_succeeded_ && good_in_a_row_ >= rules_.rise + kSteadyProbes;
  }
  // Returns true if all probes of that time have got a response, with any status.
  bool responds_consistently() const;
  // Returns true if the state has just changed from ill to up.
  bool has_just_recovered() const {
    return state_ == wire::RegionState::kUp && was_ill_ && !is_stably_healthy();
  }
  wire::RegionState state() const { return state_; }
  // The last failure; empty while the region is up.
  std::string failure_reason() const {
    return state_ == wire::RegionState::kUp ? std::string() : failure_reason_;
  }
  // Whether recent probes contradict the current opinion.
  bool has_contradicting_probes() const;
  // From the beginning of one probe to that of the next: a quarter of the interval while in doubt.
  std::int64_t probe_interval_ms() const {
    return has_contradicting_probes() ? rules_.interval_ms / 4 : rules_.interval_ms;
  }

 private:
  static constexpr unsigned kSteadyProbes = 2;
  static constexpr unsigned kNeverFailed = 1000;

  std::string describe_failure(const ProbeResult& probe) const;
  void update_latency_baseline(const ProbeResult& probe, bool is_good);
  bool recent_probes_unanswered() const;  // all of the last `fall` probes
  wire::RegionState next_state() const;

  HealthCheckRules rules_;
  wire::RegionState state_ = wire::RegionState::kUp;
  std::string failure_reason_;
  // The last probes, one bit each, the newest lowest.
  std::uint64_t failed_ = 0;
  std::uint64_t silent_ = 0;
  bool has_probed_ = false;
  unsigned good_in_a_row_ = kNeverFailed;    // at most that
  bool was_ill_ = false;                     // and never dead, since the last steady time
  bool has_ever_succeeded_ = false;          // ever
  std::optional<std::int64_t> baseline_ms_;  // near the quickest good answers
  // Since when all answers have been slow, as the sum of the pauses, and the quickest of them.
  std::int64_t slow_for_ms_ = 0;
  std::int64_t slow_ms_ = 0;
};

}  // namespace meridian::health
