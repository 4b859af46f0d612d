#pragma once

#include <cstdint>
#include <optional>

#include "lib/base/mutex.h"

namespace meridian::edge {

// Decides whether this edge bypasses a site's shield because only the shield gets 5xx from the origin. The
// evidence is a comparison: a request that has failed at the shield is repeated on the next path. See
// docs/internals/peer-protocol.md. Thread-safe.
class ShieldMonitor {
 public:
  static constexpr unsigned kFailuresToCompare = 5;
  static constexpr unsigned kComparisonsToBypass = 2;
  static constexpr unsigned kSuccessesToReturn = 3;
  static constexpr std::int64_t kTrialMs = 1000;
  // For a key that has failed on both paths, so that one broken URL does not use up all trials.
  static constexpr std::int64_t kBrokenKeyTrialMs = 5000;

  // Returns true if a request may go to the shield. During a bypass, that makes the request a trial.
  bool admits_request(bool may_be_trial, std::uint64_t key_hash, std::int64_t now_ms);

  // The shield's answers. Returns true if the request should be repeated on the next path. `is_stale`: the
  // shield has sent a stale response in place of the error.
  bool record_failure(bool is_stale, std::uint64_t key_hash, std::int64_t now_ms);
  // Returns true if this ends the bypass.
  bool record_success();
  void record_cache_hit();

  // The result of a repeated request. Returns true if this begins a bypass.
  bool record_alternate_path_result(bool has_succeeded, std::uint64_t key_hash);

 private:
  static constexpr std::int64_t kNever = INT64_MIN / 2;

  bool claim_trial(std::uint64_t key_hash, std::int64_t now_ms) REQUIRES(mutex_);

  // Guards all members. Held for a few comparisons, on misses only.
  Mutex mutex_;
  bool is_bypassed_ GUARDED_BY(mutex_) = false;
  unsigned failures_ GUARDED_BY(mutex_) = 0;     // since the shield's last success
  unsigned comparisons_ GUARDED_BY(mutex_) = 0;  // that the shield has lost since its last success
  unsigned successes_ GUARDED_BY(mutex_) = 0;    // during a bypass, since the last lost comparison
  std::int64_t trial_ms_ GUARDED_BY(mutex_) = kNever;
  std::optional<std::uint64_t> broken_key_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
