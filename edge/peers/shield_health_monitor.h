#pragma once

#include <cstdint>
#include <optional>

#include "lib/base/mutex.h"

namespace meridian::edge {

// Detects that the origin returns 5xx to a site's shield region but works for others; this edge then bypasses
// the shield. To find out, it repeats some requests that failed at the shield, this time without the shield.
// See docs/internals/peer-protocol.md. Thread-safe.
class ShieldHealthMonitor {
 public:
  static constexpr unsigned kFailuresToCompare = 5;
  static constexpr unsigned kComparisonsToBypass = 2;
  static constexpr unsigned kSuccessesToReturn = 3;
  static constexpr std::int64_t kTrialMs = 1000;
  // Interval between trial requests for a cache key that has failed both with and without the shield. It is
  // longer than the usual kTrialMs, so that one broken URL does not use up all trials.
  static constexpr std::int64_t kBrokenKeyTrialMs = 5000;

  // Returns true if a request may go to the shield. While this edge bypasses a failing shield, returns true
  // only for occasional trial requests, which test whether the shield works again.
  bool should_use_shield(bool may_be_trial, std::uint64_t key_hash, std::int64_t now_ms);

  // Records a failure at the shield. Returns true if the request should be retried without the shield.
  //
  // `is_stale` is true if the shield hid the error by sending a stale response. Such a request is retried
  // only if the shield is already bypassed.
  bool record_failure(bool is_stale, std::uint64_t key_hash, std::int64_t now_ms);
  // Records a successful fetch by the shield. Returns true if this ends the bypass.
  bool record_success();
  void record_cache_hit();

  // Records the result of a request that failed at the shield and was repeated without it. Returns true if
  // this edge now starts to bypass the shield.
  bool record_retry_without_shield(bool has_succeeded, std::uint64_t key_hash);

 private:
  static constexpr std::int64_t kNever = INT64_MIN / 2;

  bool try_claim_trial_request(std::uint64_t key_hash, std::int64_t now_ms) REQUIRES(mutex_);

  // Guards all members. Held for a few comparisons, on misses only.
  Mutex mutex_;
  bool is_bypassed_ GUARDED_BY(mutex_) = false;
  unsigned failures_ GUARDED_BY(mutex_) = 0;  // failures since the shield's last success

  // Number of requests that failed at the shield but succeeded when repeated without it. Reset when the
  // shield succeeds.
  unsigned comparisons_ GUARDED_BY(mutex_) = 0;
  // Number of successful trial requests to the bypassed shield. Reset when a request fails at the shield but
  // succeeds without it.
  unsigned successes_ GUARDED_BY(mutex_) = 0;
  std::int64_t trial_ms_ GUARDED_BY(mutex_) = kNever;
  std::optional<std::uint64_t> broken_key_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
