#pragma once

#include <array>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "edge/limits/key_count.h"
#include "lib/base/mutex.h"
#include "lib/wire/limit_counts.h"

namespace meridian::edge::limits {

// The counts of all rate limits of an edge, by key. Outlives reloads. Any thread.
//
// A key has its place in one set of kWays. A new key in a full set takes the place of the one that has used
// the least of its quota, but never of one that is limited. Where all are, the new key passes uncounted. So a
// flood of keys neither resets a limited client nor blocks any other.
class RateLimitTable {
 public:
  static constexpr std::size_t kWays = 16;

  // `secret` keeps clients from choosing the set of their key.
  RateLimitTable(std::size_t max_keys, std::uint64_t secret);

  struct Query {
    std::uint64_t key = 0;
    wire::RateLimitQuota quota;
    double share = 1;        // see KeyCount::advance()
    bool is_shared = false;  // the other edges of the region are told
  };
  struct Decision {
    bool is_allowed = true;
    bool is_crowded = false;   // a count was forgotten for this key, or it found no place
    QuotaStatus quota_status;  // with this request, if it was counted
  };
  // Counts one request if it may pass.
  Decision try_acquire(const Query& query, std::int64_t now_ms);
  // The same without counting.
  Decision peek(const Query& query, std::int64_t now_ms);
  // A request that was counted does not count after all.
  void refund(const Query& query, std::int64_t now_ms);

  // Adds the requests that another edge has let pass.
  void add_peer_count(const wire::RateLimitUsage& count, double share, std::int64_t now_ms);
  // The counts not yet sent to the other edges. Must be called regularly while keys are shared.
  std::vector<wire::RateLimitUsage> take_unsent_counts();

 private:
  static constexpr std::size_t kShards = 64;
  static constexpr std::size_t kMaxUnsent = 4096;  // in one shard
  struct Entry {
    std::uint64_t key;
    KeyRateCounter count;
  };
  using Set = std::vector<Entry>;  // the key that came first stands first
  struct alignas(64) Shard {
    // Guards the sets and their unsent counts. Held to search one set and to change one key.
    Mutex mutex;
    std::vector<Set> sets GUARDED_BY(mutex);  // empty until the first key comes
    std::unordered_map<std::uint64_t, wire::RateLimitUsage> unsent GUARDED_BY(mutex);
  };
  struct SetLocation {
    Shard& shard;
    std::size_t set;
  };
  SetLocation locate_set(std::uint64_t key);
  KeyRateCounter* find(Shard& shard, std::size_t set, const Query& query, std::int64_t now_ms)
      REQUIRES(shard.mutex);
  static KeyRateCounter* insert(Set& set, const Query& query, std::int64_t now_ms, bool& is_crowded);
  static bool record_unsent(Shard& shard, const Query& query, std::int32_t passed) REQUIRES(shard.mutex);

  const std::size_t sets_;
  const std::uint64_t secret_;
  std::array<Shard, kShards> shards_;
};

}  // namespace meridian::edge::limits
