#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "edge/limits/per_key_rate_counter.h"
#include "lib/base/mutex.h"
#include "lib/wire/rate_limit_usage.h"

namespace meridian::edge::limits {

// The counters of all rate limits of an edge, by key. Survives reloads. Thread-safe.
//
// The table is set-associative with kWays entries per set. A new key in a full set evicts the key that has
// used the least of its quota. A key that has exhausted its quota is never evicted, so a flood of keys cannot
// reset a limited client.
//
// If every key in the set has exhausted its quota, the new key's request is allowed and not counted. So a
// flood cannot block other clients either.
//
// A worker may lease a part of a key's quota; see RateLimitLeases. Leased tokens are reserved, so a limit is
// never exceeded. The table revokes a key's leases before it rejects a request, so no token is stranded.
class RateLimitTable {
 public:
  static constexpr std::size_t kWays = 16;

  // `secret` seeds the hash, so that clients cannot choose which set their key falls into.
  RateLimitTable(std::size_t max_keys, std::uint64_t secret);

  struct Query {
    std::uint64_t key = 0;
    wire::RateLimitQuota quota;
    double share = 1;        // usable fraction of the quota; see PerKeyRateCounter::advance_time()
    bool is_shared = false;  // if true, the count is sent to the other edges of the region
    bool operator==(const Query&) const = default;
  };
  struct Decision {
    bool is_allowed = true;
    bool is_crowded = false;   // true if this key evicted another key's counter or could not be recorded
    QuotaStatus quota_status;  // quota status, including this request if it was counted
  };
  // Tokens that one worker may spend before `expires_ms`. Other threads only set `tokens` to 0.
  struct Lease {
    std::atomic<std::uint32_t> tokens{0};
    std::uint32_t granted = 0;  // if not 0, call release() before the lease is destroyed or changes its key
    std::int64_t expires_ms = INT64_MIN;
  };
  // Spent tokens count from the end of their lease, so its lifetime is a small part of the period.
  static std::int64_t lease_lifetime_ms(const wire::RateLimitQuota& quota);

  // Checks the limit, and counts the request if it is allowed. Ends `lease`, and renews it if enough quota
  // remains. The returned status counts the tokens of all other leases as used.
  Decision try_acquire(const Query& query, std::int64_t now_ms, Lease* lease = nullptr);
  void release(std::uint64_t key, Lease& lease, std::int64_t now_ms);
  // Checks the limit without counting the request.
  Decision peek(const Query& query, std::int64_t now_ms);
  // Refunds a request that was counted.
  void refund(const Query& query, std::int64_t now_ms);

  // Adds the requests that another edge has allowed.
  void add_peer_count(const wire::RateLimitUsage& count, double share, std::int64_t now_ms);
  // Returns and clears the counts not yet sent to the other edges. Must be called regularly while keys are
  // shared.
  std::vector<wire::RateLimitUsage> take_unsent_counts(std::int64_t now_ms);

 private:
  static constexpr std::size_t kShards = 64;
  // Maximum number of keys per shard whose counts wait to be sent to the other edges.
  static constexpr std::size_t kMaxUnsent = 4096;
  // The table's record of a lease, which it can read without touching the worker's memory.
  struct Grant {
    Lease* lease;
    Query query;
    std::uint32_t tokens;
    std::int64_t expires_ms;
  };
  struct Entry {
    std::uint64_t key;
    PerKeyRateCounter count;
    std::vector<Grant> grants;  // oldest first; their tokens are not in `count` yet

    // Returns the status with all leased tokens counted as used.
    QuotaStatus unleased_status() const;
  };
  using Set = std::vector<Entry>;  // one set of the set-associative table, in insertion order
  struct alignas(64) Shard {
    // Guards this shard's hash buckets (`sets`) and the counts that wait to be sent to other edges
    // (`unsent`). Held to search one bucket and to change one key.
    Mutex mutex;
    std::vector<Set> sets GUARDED_BY(mutex);  // allocated when the first key arrives
    std::unordered_map<std::uint64_t, wire::RateLimitUsage> unsent GUARDED_BY(mutex);
  };
  struct SetLocation {
    Shard& shard;
    std::size_t set;
  };
  SetLocation locate_hash_bucket(std::uint64_t key);
  Entry* find_entry(Shard& shard, std::size_t set, std::uint64_t key) const REQUIRES(shard.mutex);
  Entry* find(Shard& shard, std::size_t set, const Query& query, std::int64_t now_ms,
              const Lease* ended = nullptr) const REQUIRES(shard.mutex);
  static Entry* insert(Shard& shard, Set& set, const Query& query, std::int64_t now_ms, bool& is_crowded)
      REQUIRES(shard.mutex);
  static void grant_lease(Entry& entry, const Query& query, std::uint32_t remaining, std::int64_t now_ms,
                          Lease& lease);
  static void settle(Shard& shard, Entry& entry, const Grant& grant, std::int64_t now_ms)
      REQUIRES(shard.mutex);
  static void settle_ended_leases(Shard& shard, Entry& entry, const Lease* ended, std::int64_t now_ms)
      REQUIRES(shard.mutex);
  static void revoke_leases(Shard& shard, Entry& entry, std::int64_t now_ms) REQUIRES(shard.mutex);
  static void revoke_leases_if_exhausted(Shard& shard, Entry& entry, std::int64_t now_ms)
      REQUIRES(shard.mutex);
  static bool try_queue_count_for_peers(Shard& shard, const Query& query, std::int32_t passed)
      REQUIRES(shard.mutex);

  const std::size_t sets_;
  const std::uint64_t secret_;
  std::array<Shard, kShards> shards_;
};

}  // namespace meridian::edge::limits
