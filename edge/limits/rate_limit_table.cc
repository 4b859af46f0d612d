#include "edge/limits/rate_limit_table.h"

#include <algorithm>

#include "lib/base/hash.h"

namespace meridian::edge::limits {

RateLimitTable::RateLimitTable(std::size_t max_keys, std::uint64_t secret)
    : sets_(std::max<std::size_t>(max_keys / kWays, 1)), secret_(secret) {}

RateLimitTable::SetLocation RateLimitTable::locate_hash_bucket(std::uint64_t key) {
  const std::size_t set = hash_bytes({reinterpret_cast<const char*>(&key), sizeof key}, secret_) % sets_;
  return {shards_[set % kShards], set / kShards};
}

PerKeyRateCounter* RateLimitTable::find(Shard& shard, std::size_t set, const Query& query,
                                        std::int64_t now_ms) {
  if (shard.sets.empty()) shard.sets.resize(sets_ / kShards + 1);
  for (Entry& entry : shard.sets[set]) {
    if (entry.key != query.key) continue;
    entry.count.advance_time(query.quota, query.share, now_ms);
    return &entry.count;
  }
  return nullptr;
}

// Inserts a counter for a new key into the hash bucket `set`. If the bucket is full, evicts the least used
// counter. Returns nullptr if every key in a full bucket has exhausted its quota.
PerKeyRateCounter* RateLimitTable::insert(Set& set, const Query& query, std::int64_t now_ms,
                                          bool& is_crowded) {
  for (Entry& entry : set) entry.count.advance_time(now_ms);
  std::erase_if(set, [](const Entry& entry) { return entry.count.used_fraction() <= 0; });
  if (set.size() == kWays) {
    is_crowded = true;
    const auto least = std::min_element(set.begin(), set.end(), [](const Entry& a, const Entry& b) {
      return a.count.used_fraction() < b.count.used_fraction();
    });
    if (least->count.used_fraction() >= 1) return nullptr;
    set.erase(least);
  }
  set.push_back({query.key, {}});
  set.back().count.advance_time(query.quota, query.share, now_ms);
  return &set.back().count;
}

// Queues a count for the other edges of the region. Returns false if the shard already has too many unsent
// counts.
bool RateLimitTable::try_queue_count_for_peers(Shard& shard, const Query& query, std::int32_t passed) {
  if (!query.is_shared) return true;
  if (shard.unsent.size() >= kMaxUnsent && !shard.unsent.contains(query.key)) return false;
  constexpr auto kMax = static_cast<std::int32_t>(wire::RateLimitQuota::kMaxRequests);
  wire::RateLimitUsage& unsent = shard.unsent[query.key];
  unsent = {query.key, query.quota, std::clamp(unsent.allowed_requests + passed, -kMax, kMax), 0};
  return true;
}

RateLimitTable::Decision RateLimitTable::try_acquire(const Query& query, std::int64_t now_ms) {
  const SetLocation place = locate_hash_bucket(query.key);
  Shard& shard = place.shard;
  const MutexLock lock(shard.mutex);
  Decision decision;
  PerKeyRateCounter* count = find(shard, place.set, query, now_ms);
  if (count == nullptr) count = insert(shard.sets[place.set], query, now_ms, decision.is_crowded);
  PerKeyRateCounter unplaced;
  if (count == nullptr) {
    unplaced.advance_time(query.quota, query.share, now_ms);
    count = &unplaced;
  }
  decision.is_allowed = count->used_fraction() < 1;
  if (decision.is_allowed) {
    count->add_requests(1);
    if (!try_queue_count_for_peers(shard, query, 1)) decision.is_crowded = true;
  }
  decision.quota_status = count->quota_status();
  return decision;
}

RateLimitTable::Decision RateLimitTable::peek(const Query& query, std::int64_t now_ms) {
  const SetLocation place = locate_hash_bucket(query.key);
  Shard& shard = place.shard;
  const MutexLock lock(shard.mutex);
  PerKeyRateCounter unknown;
  unknown.advance_time(query.quota, query.share, now_ms);
  const PerKeyRateCounter* const found = find(shard, place.set, query, now_ms);
  const PerKeyRateCounter& count = found != nullptr ? *found : unknown;
  return {.is_allowed = count.used_fraction() < 1, .is_crowded = false, .quota_status = count.quota_status()};
}

void RateLimitTable::refund(const Query& query, std::int64_t now_ms) {
  const SetLocation place = locate_hash_bucket(query.key);
  Shard& shard = place.shard;
  const MutexLock lock(shard.mutex);
  if (PerKeyRateCounter* const count = find(shard, place.set, query, now_ms)) count->add_requests(-1);
  try_queue_count_for_peers(shard, query, -1);
}

void RateLimitTable::add_peer_count(const wire::RateLimitUsage& count, double share, std::int64_t now_ms) {
  const Query query{count.key, count.quota, share, false};
  const SetLocation place = locate_hash_bucket(query.key);
  Shard& shard = place.shard;
  const MutexLock lock(shard.mutex);
  PerKeyRateCounter* known = find(shard, place.set, query, now_ms);
  bool is_crowded = false;
  if (known == nullptr && count.allowed_requests > 0)
    known = insert(shard.sets[place.set], query, now_ms, is_crowded);
  if (known != nullptr) known->add_requests(count.allowed_requests, count.age_ms);
}

std::vector<wire::RateLimitUsage> RateLimitTable::take_unsent_counts() {
  std::vector<wire::RateLimitUsage> counts;
  for (Shard& shard : shards_) {
    std::unordered_map<std::uint64_t, wire::RateLimitUsage> unsent;
    {
      const MutexLock lock(shard.mutex);
      unsent.swap(shard.unsent);
    }
    for (const auto& [key, count] : unsent) {
      if (count.allowed_requests != 0) counts.push_back(count);
    }
  }
  return counts;
}

}  // namespace meridian::edge::limits
