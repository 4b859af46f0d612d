#pragma once

#include <cstdint>
#include <optional>

#include "lib/base/mutex.h"

namespace meridian::edge {

// Decides whether this edge bypasses a site's shield because the origin returns 5xx to the shield alone. To
// find out, it retries requests that failed at the shield on another path. See
// docs/internals/peer-protocol.md. Thread-safe.
class ShieldHealthMonitor {
 public:
  static constexpr unsigned kFailuresToCompare = 5;
  static constexpr unsigned kComparisonsToBypass = 2;
  static constexpr unsigned kSuccessesToReturn = 3;
  static constexpr std::int64_t kTrialMs = 1000;
  // Interval between test requests to the shield for a key that has failed on both paths, so that one broken
  // URL does not use up all tests.
  static constexpr std::int64_t kBrokenKeyTrialMs = 5000;

  // Returns true if a request may go to the shield. During a bypass, an admitted request is a trial of the
  // shield.
  bool should_use_shield(bool may_be_trial, std::uint64_t key_hash, std::int64_t now_ms);

  // Records a failure at the shield. Returns true if the request should be repeated on the next path.
  // `is_stale` is true if the shield sent a stale response instead of the error.
  bool record_failure(bool is_stale, std::uint64_t key_hash, std::int64_t now_ms);
  // Records a successful fetch by the shield. Returns true if this ends the bypass.
  bool record_success();
  void record_cache_hit();

  // Records the result of a request repeated on the next path. Returns true if this begins a bypass.
  bool record_alternate_path_result(bool has_succeeded, std::uint64_t key_hash);

 private:
  static constexpr std::int64_t kNever = INT64_MIN / 2;

  bool try_claim_trial_request(std::uint64_t key_hash, std::int64_t now_ms) REQUIRES(mutex_);

  // Guards all members. Held for a few comparisons, on misses only.
  Mutex mutex_;
  bool is_bypassed_ GUARDED_BY(mutex_) = false;
  unsigned failures_ GUARDED_BY(mutex_) = 0;  // failures since the shield's last success

  // Requests that failed at the shield but succeeded elsewhere, since the shield's last success.
  unsigned comparisons_ GUARDED_BY(mutex_) = 0;
  // Successful test requests to the bypassed shield, since the last request that succeeded only on another
  // path.
  unsigned successes_ GUARDED_BY(mutex_) = 0;
  std::int64_t trial_ms_ GUARDED_BY(mutex_) = kNever;
  std::optional<std::uint64_t> broken_key_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
