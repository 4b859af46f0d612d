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

std::int64_t RateLimitTable::lease_lifetime_ms(const wire::RateLimitQuota& quota) {
  constexpr std::int64_t kLifetimesPerPeriod = 200;
  constexpr std::int64_t kMaxLifetimeMs = 1000;
  return std::min(std::int64_t{quota.period_s} * 1000 / kLifetimesPerPeriod, kMaxLifetimeMs);
}

QuotaStatus RateLimitTable::Entry::unleased_status() const {
  QuotaStatus status = count.quota_status();
  for (const Grant& grant : grants) status.remaining -= std::min(status.remaining, grant.tokens);
  return status;
}

// Leases shrink with the remaining quota and with their number, so that most of the quota stays in the table.
void RateLimitTable::grant_lease(Entry& entry, const Query& query, std::uint32_t remaining,
                                 std::int64_t now_ms, Lease& lease) {
  constexpr std::uint32_t kParts = 16;
  constexpr std::uint32_t kMinTokens = 4;
  constexpr std::uint32_t kMaxTokens = 1024;
  const auto holders = static_cast<std::uint32_t>(entry.grants.size() + 1);
  const std::uint32_t tokens = std::min(remaining / kParts / holders, kMaxTokens);
  if (tokens < kMinTokens) return;
  lease.tokens.store(tokens, std::memory_order_relaxed);
  lease.granted = tokens;
  lease.expires_ms = now_ms + lease_lifetime_ms(query.quota);
  entry.grants.push_back({&lease, query, tokens, lease.expires_ms});
}

// Takes back the unspent tokens, and counts the others at the latest time at which they can have been spent.
void RateLimitTable::settle(Shard& shard, Entry& entry, const Grant& grant, std::int64_t now_ms) {
  const auto spent =
      static_cast<std::int32_t>(grant.tokens - grant.lease->tokens.exchange(0, std::memory_order_relaxed));
  entry.count.advance_time(std::min(now_ms, grant.expires_ms));
  entry.count.add_requests(spent);
  try_queue_count_for_peers(shard, grant.query, spent);
}

// Settles the expired leases and `ended`.
void RateLimitTable::settle_ended_leases(Shard& shard, Entry& entry, const Lease* ended,
                                         std::int64_t now_ms) {
  const auto has_ended = [&](const Grant& grant) {
    return grant.expires_ms <= now_ms || grant.lease == ended;
  };
  for (const Grant& grant : entry.grants) {
    if (has_ended(grant)) settle(shard, entry, grant, now_ms);
  }
  std::erase_if(entry.grants, has_ended);
}

void RateLimitTable::revoke_leases(Shard& shard, Entry& entry, std::int64_t now_ms) {
  for (const Grant& grant : entry.grants) settle(shard, entry, grant, now_ms);
  entry.grants.clear();
}

void RateLimitTable::revoke_leases_if_exhausted(Shard& shard, Entry& entry, std::int64_t now_ms) {
  if (!entry.grants.empty() && entry.unleased_status().remaining == 0) revoke_leases(shard, entry, now_ms);
}

RateLimitTable::Entry* RateLimitTable::find_entry(Shard& shard, std::size_t set, std::uint64_t key) const {
  if (shard.sets.empty()) shard.sets.resize(sets_ / kShards + 1);
  for (Entry& entry : shard.sets[set]) {
    if (entry.key == key) return &entry;
  }
  return nullptr;
}

// Returns the key's entry as of `now_ms`, or nullptr. If it still has leases, it also has an unleased token.
RateLimitTable::Entry* RateLimitTable::find(Shard& shard, std::size_t set, const Query& query,
                                            std::int64_t now_ms, const Lease* ended) const {
  Entry* const entry = find_entry(shard, set, query.key);
  if (entry == nullptr) return nullptr;
  settle_ended_leases(shard, *entry, ended, now_ms);
  entry->count.advance_time(query.quota, query.share, now_ms);
  revoke_leases_if_exhausted(shard, *entry, now_ms);
  return entry;
}

// Inserts a counter for a new key into the hash bucket `set`. If the bucket is full, evicts the least used
// counter. Returns nullptr if every key in a full bucket has exhausted its quota.
RateLimitTable::Entry* RateLimitTable::insert(Shard& shard, Set& set, const Query& query, std::int64_t now_ms,
                                              bool& is_crowded) {
  for (Entry& entry : set) {
    revoke_leases(shard, entry, now_ms);
    entry.count.advance_time(now_ms);
  }
  std::erase_if(set, [](const Entry& entry) { return entry.count.used_fraction() <= 0; });
  if (set.size() == kWays) {
    is_crowded = true;
    const auto least = std::min_element(set.begin(), set.end(), [](const Entry& a, const Entry& b) {
      return a.count.used_fraction() < b.count.used_fraction();
    });
    if (least->count.used_fraction() >= 1) return nullptr;
    set.erase(least);
  }
  set.push_back({query.key, {}, {}});
  set.back().count.advance_time(query.quota, query.share, now_ms);
  return &set.back();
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

RateLimitTable::Decision RateLimitTable::try_acquire(const Query& query, std::int64_t now_ms, Lease* lease) {
  const SetLocation place = locate_hash_bucket(query.key);
  Shard& shard = place.shard;
  const MutexLock lock(shard.mutex);
  Decision decision;
  Entry* entry = find(shard, place.set, query, now_ms, lease);
  if (entry == nullptr) entry = insert(shard, shard.sets[place.set], query, now_ms, decision.is_crowded);
  Entry unplaced{};
  if (entry == nullptr) {
    unplaced.count.advance_time(query.quota, query.share, now_ms);
    entry = &unplaced;
  }
  decision.is_allowed = entry->count.used_fraction() < 1;
  if (decision.is_allowed) {
    entry->count.add_requests(1);
    if (!try_queue_count_for_peers(shard, query, 1)) decision.is_crowded = true;
    revoke_leases_if_exhausted(shard, *entry, now_ms);
  }
  decision.quota_status = entry->unleased_status();
  if (lease == nullptr) return decision;
  lease->granted = 0;
  if (!decision.is_crowded) grant_lease(*entry, query, decision.quota_status.remaining, now_ms, *lease);
  return decision;
}

void RateLimitTable::release(std::uint64_t key, Lease& lease, std::int64_t now_ms) {
  const SetLocation place = locate_hash_bucket(key);
  Shard& shard = place.shard;
  const MutexLock lock(shard.mutex);
  if (Entry* const entry = find_entry(shard, place.set, key))
    settle_ended_leases(shard, *entry, &lease, now_ms);
  lease.granted = 0;
}

RateLimitTable::Decision RateLimitTable::peek(const Query& query, std::int64_t now_ms) {
  const SetLocation place = locate_hash_bucket(query.key);
  Shard& shard = place.shard;
  const MutexLock lock(shard.mutex);
  Entry unknown{};
  unknown.count.advance_time(query.quota, query.share, now_ms);
  const Entry* const found = find(shard, place.set, query, now_ms);
  const Entry& entry = found != nullptr ? *found : unknown;
  return {.is_allowed = entry.count.used_fraction() < 1,
          .is_crowded = false,
          .quota_status = entry.unleased_status()};
}

void RateLimitTable::refund(const Query& query, std::int64_t now_ms) {
  const SetLocation place = locate_hash_bucket(query.key);
  Shard& shard = place.shard;
  const MutexLock lock(shard.mutex);
  if (Entry* const entry = find(shard, place.set, query, now_ms)) {
    // The request may have spent a leased token, which must be counted first.
    revoke_leases(shard, *entry, now_ms);
    entry->count.add_requests(-1);
  }
  try_queue_count_for_peers(shard, query, -1);
}

void RateLimitTable::add_peer_count(const wire::RateLimitUsage& count, double share, std::int64_t now_ms) {
  const Query query{count.key, count.quota, share, false};
  const SetLocation place = locate_hash_bucket(query.key);
  Shard& shard = place.shard;
  const MutexLock lock(shard.mutex);
  Entry* known = find(shard, place.set, query, now_ms);
  bool is_crowded = false;
  if (known == nullptr && count.allowed_requests > 0)
    known = insert(shard, shard.sets[place.set], query, now_ms, is_crowded);
  if (known == nullptr) return;
  known->count.add_requests(count.allowed_requests, count.age_ms);
  revoke_leases_if_exhausted(shard, *known, now_ms);
}

std::vector<wire::RateLimitUsage> RateLimitTable::take_unsent_counts(std::int64_t now_ms) {
  std::vector<wire::RateLimitUsage> counts;
  for (Shard& shard : shards_) {
    std::unordered_map<std::uint64_t, wire::RateLimitUsage> unsent;
    {
      const MutexLock lock(shard.mutex);
      // A lease begins with a counted request, so every shared key that has one is listed here.
      for (const auto& [key, count] : shard.unsent) {
        if (Entry* const entry = find_entry(shard, locate_hash_bucket(key).set, key))
          revoke_leases(shard, *entry, now_ms);
      }
      unsent.swap(shard.unsent);
    }
    for (const auto& [key, count] : unsent) {
      if (count.allowed_requests != 0) counts.push_back(count);
    }
  }
  return counts;
}

}  // namespace meridian::edge::limits
