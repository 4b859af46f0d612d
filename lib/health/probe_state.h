#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lib/wire/verdict.h"

namespace meridian::health {

// Health check settings: the `health` block of the fleet configuration.
struct HealthCheckRules {
  std::int64_t interval_ms = 1000;
  std::int64_t timeout_ms = 2000;
  unsigned fall = 3;           // failed probes needed to mark a region ill or dead
  unsigned rise = 5;           // consecutive successes needed to mark a region up again
  std::int64_t slow_ms = 400;  // a response this much slower than the baseline counts as a failure
  bool operator==(const HealthCheckRules&) const = default;
};

// The outcome of one probe.
struct ProbeResult {
  int status = 0;  // HTTP status; 0 if there was no response
  std::int64_t latency_ms = 0;
  std::string why = {};  // reason why there was no response
};

// The health state of one address, derived from one observer's probes. The address stops being up when `fall`
// of the last 2 x fall - 1 probes failed. The failures need not be consecutive, so that a region that fails
// every other request is detected too. A value type that does no I/O.
class ProbeState {
 public:
  // If all responses are slow for this long, their latency becomes the new baseline, because the network path
  // has changed.
  static constexpr std::int64_t kBaselineResetMs = 600'000;

  explicit ProbeState(const HealthCheckRules& rules) : rules_(rules) {}
  // Sets the rules for later probes, keeping the current state.
  void set_rules(const HealthCheckRules& rules) { rules_ = rules; }

  void record_probe(const ProbeResult& probe);
  // Returns true once a probe has succeeded, or enough have failed to mark the address ill or dead. Before
  // that, state() is only the default "up" and must not be reported.
  bool is_state_known() const { return has_ever_succeeded_ || state_ != wire::RegionHealthState::kUp; }
  bool has_ever_succeeded() const { return has_ever_succeeded_; }
  // Returns true if the last probe got a response, with any status.
  bool was_last_probe_answered() const { return has_probed_ && (silent_ & 1) == 0; }
  bool was_last_probe_successful() const { return has_probed_ && (failed_ & 1) == 0; }
  // Returns true if at least the last `rise` + kSteadyProbes probes all succeeded.
  bool is_stably_healthy() const {
    return has_ever_succeeded_ && good_in_a_row_ >= rules_.rise + kSteadyProbes;
  }
  // Returns true if all recent probes got a response, with any status. Checks kSteadyProbes more probes than
  // the `rise` successes that an address needs to recover.
  bool is_consistently_responding() const;
  // Returns true if the state has just changed from ill to up.
  bool has_just_recovered() const {
    return state_ == wire::RegionHealthState::kUp && was_ill_ && !is_stably_healthy();
  }
  wire::RegionHealthState state() const { return state_; }
  // Returns the reason for the last failure, or "" while the state is up.
  std::string failure_reason() const {
    return state_ == wire::RegionHealthState::kUp ? std::string() : failure_reason_;
  }
  // Returns true if recent probes contradict the current state.
  bool do_probes_contradict_state() const;
  // Returns the time between probe starts: the interval, or a quarter of it while the state is in doubt.
  std::int64_t probe_interval_ms() const {
    return do_probes_contradict_state() ? rules_.interval_ms / 4 : rules_.interval_ms;
  }

 private:
  static constexpr unsigned kSteadyProbes = 2;
  static constexpr unsigned kNeverFailed = 1000;

  std::string describe_failure(const ProbeResult& probe) const;
  void update_latency_baseline(const ProbeResult& probe, bool is_good);
  bool are_recent_probes_unanswered() const;  // true if none of the last `fall` probes got a response
  wire::RegionHealthState next_state() const;

  HealthCheckRules rules_;
  wire::RegionHealthState state_ = wire::RegionHealthState::kUp;
  std::string failure_reason_;
  // History of recent probes, one bit each, with the newest in the lowest bit.
  std::uint64_t failed_ = 0;
  std::uint64_t silent_ = 0;
  bool has_probed_ = false;
  // Number of consecutive successful probes; saturates at kNeverFailed.
  unsigned good_in_a_row_ = kNeverFailed;
  // True after a change from kUp to kIll; cleared by kDead or once is_stably_healthy() holds.
  bool was_ill_ = false;
  bool has_ever_succeeded_ = false;          // true if any probe has succeeded since startup
  std::optional<std::int64_t> baseline_ms_;  // baseline latency, close to that of the fastest good responses

  // `slow_for_ms_` is how long the responses have been continuously slow. `slow_ms_` is the lowest latency
  // during that time.
  std::int64_t slow_for_ms_ = 0;
  std::int64_t slow_ms_ = 0;
};

}  // namespace meridian::health
