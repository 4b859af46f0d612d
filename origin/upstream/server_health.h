#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "lib/base/mutex.h"
#include "origin/upstream/upstream.h"

namespace meridian::upstream {

// The probe results of one server. All groups that ask the same of the server share it. The loop
// that probes writes it, and the workers read it. Any thread.
class ServerHealth {
 public:
  using State = TargetState::Health;

  // `question`: a group of this server alone, by which it is probed.
  ServerHealth(std::shared_ptr<SharedGroup> group, HealthCheckOptions options)
      : check_group_(std::move(group)), options_(std::move(options)) {}

  const std::shared_ptr<SharedGroup>& check_group() const { return check_group_; }
  const HealthCheckOptions& options() const { return options_; }

  static constexpr std::int64_t kNever = INT64_MIN / 2;
  // When the server was last found up again after it had been down.
  std::int64_t recovered_at_ms() const { return recovered_at_ms_.load(std::memory_order_relaxed); }
  bool is_down() const { return state_.load(std::memory_order_relaxed) == State::kDown; }
  // A request of a client has failed at the server. That changes nothing by itself, but the next probe comes
  // sooner.
  void request_early_check() {
    if (!early_check_requested_.load(std::memory_order_relaxed))
      early_check_requested_.store(true, std::memory_order_relaxed);
  }
  // Fills in the health fields of a target's state.
  void copy_health_to(TargetState& to, std::int64_t now_ms) const EXCLUDES(mutex_);

  // For the loop that probes. Takes the outcome of a probe, `why` empty if the server is well. The first one
  // decides alone, since an edge that has just started must not send requests to a server that has long been
  // down. Returns whether the server went down or came back.
  bool record_check_result(std::string why, std::int64_t now_ms) EXCLUDES(mutex_);
  // Whether the last probe contradicts the state, or a request has failed since the last call.
  bool needs_early_check() {
    return early_check_requested_.exchange(false, std::memory_order_relaxed) || contrary_results_ > 0;
  }

 private:
  const std::shared_ptr<SharedGroup> check_group_;
  const HealthCheckOptions options_;
  std::atomic<State> state_{State::kUnknown};
  std::atomic<std::int64_t> recovered_at_ms_{kNever};
  std::atomic<bool> early_check_requested_{false};
  unsigned contrary_results_ = 0;  // probes that contradict the state; used by the loop that probes
  // Guards the status for operators. Held while it is written or copied.
  mutable Mutex mutex_;
  std::string why_ GUARDED_BY(mutex_);  // of the last failure
  std::int64_t since_ms_ GUARDED_BY(mutex_) = 0;
  std::uint64_t probes_ GUARDED_BY(mutex_) = 0;
  std::uint64_t failed_ GUARDED_BY(mutex_) = 0;
};

}  // namespace meridian::upstream
