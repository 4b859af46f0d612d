#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lib/health/outage_history.h"
#include "lib/health/path_history.h"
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
  bool has_reached_edge =
      false;  // true if an edge without a configuration answered, which counts as no response
};

// The health state of one address, derived from one observer's probes. The address is marked ill or dead once
// `fall` of its last (2 * `fall` - 1) probes have failed. The failures need not be consecutive, so an address
// that fails every other probe is detected too. A value type that does no I/O.
class ProbeState {
 public:
  // If all responses stay slow for this long, the network path is assumed to have changed, and their lowest
  // latency becomes the new baseline latency.
  static constexpr std::int64_t kBaselineResetMs = 600'000;

  explicit ProbeState(const HealthCheckRules& rules) : rules_(rules) {}
  // Limits the baseline latency by that of another port of the address. Otherwise a delay that is
  // older than the observer would count as normal.
  void limit_baseline(const ProbeState& other);
  // Sets the rules for later probes, keeping the current state.
  void set_rules(const HealthCheckRules& rules) { rules_ = rules; }

  void record_probe(const ProbeResult& probe);
  // Declares that the observer's network has caused the current failures. When they end, they leave the
  // address's history, so that its next outage does not look like flapping.
  void blame_observer() { is_outage_of_observer_ = !was_last_probe_successful(); }
  // Returns true once a probe has succeeded, or enough have failed to mark the address ill or dead. Before
  // that, state() is only the default "up" and must not be reported.
  bool is_state_known() const { return has_ever_succeeded_ || state_ != wire::RegionHealthState::kUp; }
  bool has_ever_succeeded() const { return has_ever_succeeded_; }
  // Returns true if the last probe got a response, with any status.
  bool was_last_probe_answered() const { return has_probed_ && (silent_ & 1) == 0; }
  bool was_last_probe_successful() const { return has_probed_ && (failed_ & 1) == 0; }
  // Returns true if as many probes have succeeded in a row as it takes failures to mark the address.
  bool has_stopped_failing() const { return has_ever_succeeded_ && good_in_a_row_ >= rules_.fall; }
  // Returns true if at least the last `rise` + kSteadyProbes probes all succeeded.
  bool is_stably_healthy() const {
    return has_ever_succeeded_ && good_in_a_row_ >= rules_.rise + kSteadyProbes;
  }
  // Returns true if each of the last `rise` + kSteadyProbes probes got a response, with any status.
  bool is_consistently_responding() const;
  // Returns true if the last probes all got a 5xx, too many for an overload that spares some requests.
  bool gets_only_errors() const { return errors_in_a_row_ >= 2 * rules_.fall; }
  // Returns true if one of the last 64 probes since the last recovery got no response.
  bool has_lost_probes() const { return silent_ != 0; }
  // Returns true if the address has recovered from a spell of kIll to kUp, but is_stably_healthy() does not
  // hold yet.
  bool has_just_recovered() const {
    return state_ == wire::RegionHealthState::kUp && was_ill_ && !is_stably_healthy();
  }
  // Returns true if short outages with timeouts keep recurring.
  bool is_flapping() const;
  const PathHistory& path() const { return path_; }
  wire::RegionHealthState state() const { return state_; }
  // Returns the reason for the last failure, or "" while the state is up.
  std::string failure_reason() const {
    return state_ == wire::RegionHealthState::kUp ? std::string() : failure_reason_;
  }
  bool was_last_failure_refusal() const;
  // Returns true if the last probe took clearly longer than the baseline, even if not long enough to fail.
  bool was_last_probe_delayed() const { return is_delayed_; }
  // Returns true if recent probes contradict the current state.
  bool do_probes_contradict_state() const;
  // Returns the time between the starts of two probes: the configured interval, or a quarter of it while
  // recent probes contradict the current state.
  std::int64_t probe_interval_ms() const {
    return do_probes_contradict_state() ? rules_.interval_ms / 4 : rules_.interval_ms;
  }

 private:
  static constexpr unsigned kSteadyProbes = 2;
  static constexpr unsigned kNeverFailed = 1000;

  std::string describe_failure(const ProbeResult& probe) const;
  void erase_outage();
  void update_latency_baseline(const ProbeResult& probe, bool is_good);
  bool are_recent_probes_unanswered() const;  // true if none of the last `fall` probes got a response
  bool fails_intermittently() const;
  wire::RegionHealthState next_state() const;

  HealthCheckRules rules_;
  PathHistory path_;
  OutageHistory outages_;
  // The outages that were blamed on the observer. Those of a region with the only origin look the same, so
  // their series is reported too, and the votes decide whose it is.
  OutageHistory observer_outages_;
  wire::RegionHealthState state_ = wire::RegionHealthState::kUp;
  std::string failure_reason_;
  // History of recent probes, one bit each, with the newest in the lowest bit.
  std::uint64_t failed_ = 0;
  std::uint64_t silent_ = 0;
  std::uint64_t failure_history_ = 0;  // like `failed_`, but a recovery does not clear it
  bool has_probed_ = false, is_delayed_ = false;
  bool is_outage_of_observer_ = false;
  // Number of consecutive successful probes; saturates at kNeverFailed.
  unsigned good_in_a_row_ = kNeverFailed;
  unsigned errors_in_a_row_ = 0;  // saturates likewise
  // Set when the state changes from kUp to kIll. Cleared when the state becomes kDead or is_stably_healthy()
  // becomes true.
  bool was_ill_ = false;
  bool has_ever_succeeded_ = false;  // true if any probe has succeeded since startup
  bool was_baseline_reset_ = false;
  std::optional<std::int64_t> baseline_ms_;  // baseline latency, close to that of the fastest good responses

  // `slow_for_ms_` is how long the responses have been continuously slow. `slow_ms_` is the lowest latency
  // during that time.
  std::int64_t slow_for_ms_ = 0;
  std::int64_t slow_ms_ = 0;
};

}  // namespace meridian::health
