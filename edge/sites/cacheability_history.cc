#include "edge/sites/cacheability_history.h"

#include <utility>

namespace meridian::edge {
namespace {

// Returns true for the reasons that the app's response header fields cause, whatever the request is.
bool is_caused_by_response_fields(http::NotStoredReason reason) {
  using Reason = http::NotStoredReason;
  return reason == Reason::kNoStore || reason == Reason::kPrivate || reason == Reason::kNoFreshness ||
         reason == Reason::kUseless || reason == Reason::kSetCookie || reason == Reason::kVaryStar ||
         reason == Reason::kVaryTooMany;
}

}  // namespace

// Never returns 0, and wraps around after seven years.
std::uint64_t CacheabilityHistory::hour_stamp(std::int64_t now_ms) {
  return static_cast<std::uint64_t>(now_ms / 3'600'000) % (kTableSize - 1) + 1;
}

bool CacheabilityHistory::is_recent_stamp(std::uint64_t stamp, std::int64_t now_ms) {
  return stamp != 0 && hour_stamp(now_ms) - stamp <= static_cast<std::uint64_t>(kForgetHours);
}

void CacheabilityHistory::record_cacheable(std::uint64_t key_hash, const std::string& site,
                                           std::int64_t now_ms) {
  std::atomic<std::uint64_t>& entry = urls_[key_hash % kTableSize];
  if (is_recent_stamp(entry.load(std::memory_order_relaxed) % kTableSize, now_ms)) {
    // Keep another URL's evidence: a crawler on any site would soon overwrite all of it.
    if (!contains(key_hash)) return;
    const MutexLock lock(mutex_);
    ++changes_[site].regained;
  }
  entry.store(key_hash - key_hash % kTableSize, std::memory_order_relaxed);
}

void CacheabilityHistory::record_uncacheable(std::uint64_t key_hash, const std::string& site,
                                             http::NotStoredReason reason, bool is_personal,
                                             std::int64_t now_ms) {
  if (!is_caused_by_response_fields(reason)) return;
  std::atomic<std::uint64_t>& entry = urls_[key_hash % kTableSize];
  const std::uint64_t stamp = contains(key_hash) ? entry.load(std::memory_order_relaxed) % kTableSize : 0;
  if (stamp == 0 ? is_personal : !is_recent_stamp(stamp, now_ms)) return;
  if (stamp == 0)
    entry.store(key_hash - key_hash % kTableSize + hour_stamp(now_ms), std::memory_order_relaxed);
  const MutexLock lock(mutex_);
  ++changes_[site].lost[reason];
}

CacheabilityHistory::ChangesBySite CacheabilityHistory::take_changes() {
  const MutexLock lock(mutex_);
  return std::exchange(changes_, {});
}

}  // namespace meridian::edge
