#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/breaker.h"
#include "lib/base/mutex.h"
#include "lib/net/connect_any.h"
#include "lib/net/tls.h"
#include "origin/upstream/odd_path.h"
#include "origin/upstream/origin_url.h"
#include "origin/upstream/rate_budget.h"
#include "origin/upstream/rate_window.h"
#include "origin/upstream/reachability.h"
#include "origin/upstream/retry_budget.h"
#include "origin/upstream/server_health.h"
#include "origin/upstream/slot_offers.h"
#include "origin/upstream/slots.h"
#include "origin/upstream/target_reachability.h"
#include "origin/upstream/upstream.h"

namespace meridian::upstream {

// The state of one target that all workers share. Any thread.
class SharedTarget {
 public:
  SharedTarget(const GroupOptions& group, const TargetOptions& options, OriginUrl url);

  const TargetOptions& options() const { return options_; }
  const OriginUrl& url() const { return url_; }
  const std::string& server_name() const { return server_name_; }  // for SNI and verification
  std::uint64_t seed() const { return seed_; }                     // for consistent hashing
  CircuitBreaker& breaker() { return breaker_; }
  FailingPathTracker& failing_path() { return failing_path_; }
  ConcurrencyLimiter& slots() { return *slots_; }
  const ConcurrencyLimiter& slots() const { return *slots_; }
  PreemptibleSlotList& preemptible_slots() { return preemptible_slots_; }
  RateWindow& failure_window() { return failure_window_; }
  RequestPacer& rate_budget() { return rate_budget_; }
  void set_budget_share(double share);
  UnresponsiveAddresses& unanswered_addresses() { return unanswered_addresses_; }
  TargetReachability& reachability() { return reachability_; }
  void record_reachable(std::int64_t now_ms) {
    if (reachability_.set_reachable(now_ms)) recovered_at_ms_.store(now_ms, std::memory_order_relaxed);
  }

  bool ejected(std::int64_t now_ms) const {
    return now_ms < ejected_until_ms_.load(std::memory_order_acquire);
  }
  void eject_until(std::int64_t ms) {
    ejected_until_ms_.store(ms, std::memory_order_release);
    recovered_at_ms_.store(ms, std::memory_order_relaxed);
  }
  // Notes a response. A response to a trial or a last-resort request means that the target has recovered.
  void record_success(CircuitBreaker::Admission pass, std::int64_t now_ms) {
    breaker_.record_success(pass);
    if (pass != CircuitBreaker::Admission::kNormal) recovered_at_ms_.store(now_ms, std::memory_order_relaxed);
  }
  // The part of its requests that the target gets: less than 1 for a while after it has come back.
  double slow_start_share(std::int64_t now_ms) const {
    const std::int64_t away_ms = recovered_at_ms_.load(std::memory_order_relaxed);
    const std::int64_t down_ms = health_ == nullptr ? kNever : health_->recovered_at_ms();
    const std::int64_t since_ms = std::max<std::int64_t>(now_ms - std::max(away_ms, down_ms), 0);
    if (since_ms >= slow_start_ms_) return 1;
    return kFirstShare +
           (1 - kFirstShare) * static_cast<double>(since_ms) / static_cast<double>(slow_start_ms_);
  }
  // Whether probes find the server down or unreachable.
  bool is_down() const {
    return reachability_.is_unreachable() || (health_ != nullptr && health_->is_down());
  }
  // Call this before other threads know the target.
  void set_server_health(std::shared_ptr<ServerHealth> health) { health_ = std::move(health); }
  // A request has failed here.
  void request_early_check() {
    if (health_ != nullptr) health_->request_early_check();
  }
  // Whether the breaker allows requests.
  bool breaker_allows(std::int64_t now_ms) const { return breaker_.would_admit(now_ms); }
  // Whether both the breaker and ejection allow requests.
  bool is_usable(std::int64_t now_ms) const { return breaker_allows(now_ms) && !ejected(now_ms); }

  TargetCounters& counters() { return *counters_; }
  TargetState state(std::int64_t now_ms) const;

 private:
  const TargetOptions options_;
  const unsigned connections_;  // without a budget
  const OriginUrl url_;
  const std::string server_name_;
  const std::uint64_t seed_;
  CircuitBreaker breaker_;
  FailingPathTracker failing_path_;
  const std::shared_ptr<ConcurrencyLimiter> slots_;
  PreemptibleSlotList preemptible_slots_;
  RateWindow failure_window_;
  RequestPacer rate_budget_;
  UnresponsiveAddresses unanswered_addresses_;
  TargetReachability reachability_;
  static constexpr double kFirstShare = 0.1;
  static constexpr std::int64_t kNever = ServerHealth::kNever;
  const std::int64_t slow_start_ms_;
  std::atomic<std::int64_t> ejected_until_ms_{0};
  std::atomic<std::int64_t> recovered_at_ms_{kNever};  // the end of the last time without requests
  std::shared_ptr<ServerHealth> health_;               // nullptr: the server is not probed
  const std::shared_ptr<TargetCounters> counters_ = std::make_shared<TargetCounters>();
};

// How one attempt at a target ended.
enum class AttemptOutcome : std::uint8_t {
  kGood,         // a whole response
  kServerError,  // a whole response with a 5xx status
  kUnavailable,  // 502, 503 or 504 from a primary target of a group with backups
  kUnreachable,  // no connection
  kFailed,       // a deadline, a broken response
  kUnknown,      // the client left first
};

// The state of a group that all workers share; see upstream.h. Any thread. Held by the workers' groups and
// their fetches.
class SharedGroup {
 public:
  // `board`: see make_shared_group().
  [[nodiscard]] static Result<std::shared_ptr<SharedGroup>> make(const GroupOptions& options,
                                                                 ServerHealthRegistry* health_registry);

  const GroupOptions& options() const { return options_; }
  std::size_t size() const { return targets_.size(); }
  SharedTarget& target(std::size_t index) { return *targets_[index]; }
  const SharedTarget& target(std::size_t index) const { return *targets_[index]; }
  RetryBudget& retry_budget() { return retry_budget_; }
  Reachability& reachability() { return reachability_; }
  const std::shared_ptr<TlsClientContext>& tls() const { return tls_; }  // nullptr: no https target
  // The same that offers HTTP/1.1 alone.
  const std::shared_ptr<TlsClientContext>& http1_tls() const { return http1_tls_ ? http1_tls_ : tls_; }
  bool has_backups() const { return has_backups_; }
  // Whether a backup is neither down, nor ejected, nor behind an open breaker, and none is among `tried`.
  bool has_usable_backup(const std::vector<std::size_t>& tried, std::int64_t now_ms) const;
  // Appends the indices of all primary targets.
  void add_primaries(std::vector<std::size_t>& to) const;
  // The outcome of a whole response.
  AttemptOutcome classify_response(std::size_t target, int status) const {
    if (status < 500) return AttemptOutcome::kGood;
    const bool has_backup = has_backups_ && !targets_[target]->options().backup;
    return has_backup && status >= 502 && status <= 504 ? AttemptOutcome::kUnavailable
                                                        : AttemptOutcome::kServerError;
  }
  // Whether probes find every server down. Then all of them are asked as if there were no probes.
  bool is_all_down() const;

  // Whether choose() and record() need to know the path (Outgoing::path_hash()): there is another target, and
  // a failure that may be the fault of one path.
  bool needs_path_hash(AttemptOutcome outcome) const {
    return size() > 1 && (outcome == AttemptOutcome::kFailed || outcome == AttemptOutcome::kUnavailable ||
                          has_failing_path_.load(std::memory_order_relaxed) ||
                          (outcome == AttemptOutcome::kServerError && options_.server_errors_count));
  }
  // Counts an attempt's end, moves the breaker, and ejects a target whose rate of failures is too high.
  // `path`: 0 where it is not needed.
  void record_outcome(std::size_t target, CircuitBreaker::Admission pass, AttemptOutcome outcome,
                      std::uint64_t path, std::int64_t now_ms);

 private:
  explicit SharedGroup(const GroupOptions& options)
      : options_(options), retry_budget_(options.retry_budget) {}
  void consider_ejection(SharedTarget& target, bool is_server_error, std::int64_t now_ms)
      EXCLUDES(ejection_mutex_);

  const GroupOptions options_;
  std::vector<std::unique_ptr<SharedTarget>> targets_;
  RetryBudget retry_budget_;
  Reachability reachability_;
  std::shared_ptr<TlsClientContext> tls_;
  std::shared_ptr<TlsClientContext> http1_tls_;  // nullptr: tls_ is that
  bool has_backups_ = false;
  std::atomic<bool> has_failing_path_{false};  // since the first failure at one
  // Held while one decision to leave a target out is made: several at once could eject too many.
  Mutex ejection_mutex_;
};

}  // namespace meridian::upstream
