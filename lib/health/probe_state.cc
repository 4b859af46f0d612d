#include "lib/health/probe_state.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "lib/health/fault_reasons.h"

namespace meridian::health {
namespace {

using wire::RegionHealthState;

// No probe starts while one waits for its timeout, which by default takes two intervals.
constexpr int kTicksPerTimeout = 2;

// Counts the set bits among the lowest `count` bits, which are the most recent probes.
unsigned count_recent_bits(std::uint64_t bits, unsigned count) {
  return static_cast<unsigned>(std::popcount(bits & ((std::uint64_t{1} << count) - 1)));
}

}  // namespace

std::string ProbeState::describe_failure(const ProbeResult& probe) const {
  if (probe.status == 0) return no_answer_reason(probe.why);
  if (probe.status >= 500) return "status " + std::to_string(probe.status);
  if (baseline_ms_ && probe.latency_ms > *baseline_ms_ + rules_.slow_ms)
    return std::string(kSlowReason) + " " + std::to_string(probe.latency_ms) + " ms, usually " +
           std::to_string(*baseline_ms_) + " ms";
  return {};
}

void ProbeState::record_probe(const ProbeResult& probe) {
  std::string failure = describe_failure(probe);
  const bool is_good = failure.empty();
  const bool is_timeout = !is_good && probe.latency_ms >= rules_.timeout_ms * 9 / 10;
  has_probed_ = true;
  is_delayed_ = baseline_ms_ && probe.latency_ms > *baseline_ms_ + rules_.slow_ms / 4;
  if (is_good && std::exchange(is_outage_of_observer_, false)) erase_outage();
  if (is_good || probe.status >= 500 || probe.has_reached_edge)
    path_.record_answer(probe.latency_ms);
  else
    path_.record_loss(is_timeout);
  failed_ = (failed_ << 1) | (is_good ? 0 : 1);
  failure_history_ = (failure_history_ << 1) | (is_good ? 0 : 1);
  if (is_timeout) outages_.record_downtime(kTicksPerTimeout);
  if (is_good) {
    outages_.record_uptime(1);
    observer_outages_.record_uptime(1);
  }
  silent_ = (silent_ << 1) | (probe.status == 0 ? 1 : 0);
  if (is_flapping() && is_timeout && probe.status == 0)
    failure = no_answer_reason("repeated outages: " + probe.why);
  // The probe that spans the end of an outage is slow, which says less than the outage.
  if (!is_good && !(is_flapping() && failure.starts_with(kSlowReason))) failure_reason_ = std::move(failure);
  update_latency_baseline(probe, is_good);
  const RegionHealthState before = state_;
  const RegionHealthState next = next_state();
  state_ = next == RegionHealthState::kUp && fails_intermittently() ? RegionHealthState::kIll : next;
  good_in_a_row_ = is_good ? std::min(good_in_a_row_ + 1, kNeverFailed) : 0;
  errors_in_a_row_ = probe.status >= 500 ? std::min(errors_in_a_row_ + 1, kNeverFailed) : 0;
  if (before == RegionHealthState::kUp && state_ == RegionHealthState::kIll) was_ill_ = true;
  if (state_ == RegionHealthState::kDead || is_stably_healthy()) was_ill_ = false;
  if (state_ == RegionHealthState::kUp && before != state_) failed_ = silent_ = 0;
}

void ProbeState::erase_outage() {
  const int length = std::countr_one(failure_history_);
  failure_history_ = length < 64 ? failure_history_ >> length : 0;
  outages_.move_running_outage_to(observer_outages_);
  path_.erase_outage();
}

void ProbeState::update_latency_baseline(const ProbeResult& probe, bool is_good) {
  if (is_good) {
    // Lower the baseline latency immediately, but raise it only slowly. Otherwise it would follow a gradual
    // slowdown, which would then go undetected.
    // A delay may be older than this observer, so the first baseline is limited.
    const std::int64_t old_ms =
        baseline_ms_.value_or(std::max<std::int64_t>(rules_.timeout_ms * 3 / 5, 1200));
    baseline_ms_ = std::min(probe.latency_ms, old_ms + (probe.latency_ms - old_ms) / 32);
    has_ever_succeeded_ = true;
  }
  if (is_good || probe.status == 0 || probe.status >= 500) {
    slow_for_ms_ = 0;
    return;
  }
  slow_ms_ = slow_for_ms_ == 0 ? probe.latency_ms : std::min(slow_ms_, probe.latency_ms);
  slow_for_ms_ += std::max(probe_interval_ms(), probe.latency_ms);
  if (slow_for_ms_ < kBaselineResetMs) return;
  baseline_ms_ = slow_ms_;
  was_baseline_reset_ = true;
  slow_for_ms_ = 0;
}

void ProbeState::limit_baseline(const ProbeState& other) {
  // TLS adds round trips and work.
  if (baseline_ms_ && other.baseline_ms_ && !was_baseline_reset_)
    baseline_ms_ = std::min(*baseline_ms_, 3 * *other.baseline_ms_ + rules_.slow_ms / 2);
}

bool ProbeState::was_last_failure_refusal() const { return is_refusal_reason(failure_reason_); }

bool ProbeState::is_consistently_responding() const {
  return has_probed_ && count_recent_bits(silent_, rules_.rise + kSteadyProbes) == 0;
}

bool ProbeState::are_recent_probes_unanswered() const {
  return count_recent_bits(silent_, rules_.fall) == rules_.fall;
}

// Packet loss fails too few probes for `fall`, and often lets `rise` of them pass. It shows as many separate
// runs of failures, while an outage of any length is one.
bool ProbeState::fails_intermittently() const {
  constexpr unsigned kEntryWindow = 32, kExitWindow = 63, kCleanProbes = 24;
  if (is_flapping()) return true;
  if (count_recent_bits(failure_history_, kCleanProbes) == 0) return false;
  const std::uint64_t runs = failure_history_ & ~(failure_history_ >> 1);
  return count_recent_bits(runs, state_ == RegionHealthState::kUp ? kEntryWindow : kExitWindow) >=
         rules_.fall + 2;
}

bool ProbeState::is_flapping() const {
  const int min_downtime = kTicksPerTimeout * static_cast<int>(rules_.fall);
  return outages_.is_flapping(min_downtime) || observer_outages_.is_flapping(min_downtime);
}

RegionHealthState ProbeState::next_state() const {
  if (state_ == RegionHealthState::kUp) {
    if (count_recent_bits(failed_, 2 * rules_.fall - 1) < rules_.fall) return RegionHealthState::kUp;
    return are_recent_probes_unanswered() ? RegionHealthState::kDead : RegionHealthState::kIll;
  }
  if (count_recent_bits(failed_, rules_.rise) == 0) return RegionHealthState::kUp;
  if (are_recent_probes_unanswered()) return RegionHealthState::kDead;
  return count_recent_bits(silent_, rules_.rise) == 0 ? RegionHealthState::kIll : state_;
}

bool ProbeState::do_probes_contradict_state() const {
  switch (state_) {
    case RegionHealthState::kUp:
      return count_recent_bits(failed_, 2 * rules_.fall - 1) > 0;
    case RegionHealthState::kIll:
      return ((failed_ & 1) == 0 && !is_flapping()) || !was_last_probe_answered();
    case RegionHealthState::kDead:
      break;
  }
  return was_last_probe_answered();
}

}  // namespace meridian::health
