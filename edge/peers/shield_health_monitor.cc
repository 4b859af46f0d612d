#include "edge/peers/shield_health_monitor.h"

namespace meridian::edge {

bool ShieldHealthMonitor::try_claim_trial_request(std::uint64_t key_hash, std::int64_t now_ms) {
  if (now_ms - trial_ms_ < (broken_key_ == key_hash ? kBrokenKeyTrialMs : kTrialMs)) return false;
  trial_ms_ = now_ms;
  return true;
}

bool ShieldHealthMonitor::should_use_shield(bool may_be_trial, std::uint64_t key_hash, std::int64_t now_ms) {
  const MutexLock lock(mutex_);
  return !is_bypassed_ || (may_be_trial && try_claim_trial_request(key_hash, now_ms));
}

bool ShieldHealthMonitor::record_failure(bool is_stale, std::uint64_t key_hash, std::int64_t now_ms) {
  const MutexLock lock(mutex_);
  if (is_bypassed_) return true;
  if (failures_ < kFailuresToCompare) ++failures_;
  // Retry without the shield only after several failures. If the shield sent a stale response, serve that
  // instead, because the retry might return an error.
  return failures_ == kFailuresToCompare && !is_stale && try_claim_trial_request(key_hash, now_ms);
}

bool ShieldHealthMonitor::record_success() {
  const MutexLock lock(mutex_);
  failures_ = 0;
  comparisons_ = 0;
  if (!is_bypassed_) return false;
  // After a successful trial request, allow the next one at once. Only failed trials need rate limiting: they
  // are retried without the shield, which adds load on the origin.
  trial_ms_ = kNever;
  if (++successes_ < kSuccessesToReturn) return false;
  is_bypassed_ = false;
  return true;
}

void ShieldHealthMonitor::record_cache_hit() {
  const MutexLock lock(mutex_);
  if (is_bypassed_) trial_ms_ = kNever;
}

bool ShieldHealthMonitor::record_retry_without_shield(bool has_succeeded, std::uint64_t key_hash) {
  const MutexLock lock(mutex_);
  if (!has_succeeded) {
    broken_key_ = key_hash;
    return false;
  }
  successes_ = 0;
  if (is_bypassed_ || failures_ < kFailuresToCompare) return false;
  is_bypassed_ = ++comparisons_ >= kComparisonsToBypass;
  return is_bypassed_;
}

}  // namespace meridian::edge
