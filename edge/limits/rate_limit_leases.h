#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "edge/limits/rate_limit_table.h"

namespace meridian::edge::limits {

// One worker's access to the RateLimitTable. When a key repeats, the worker leases a part of its quota, and
// then counts requests in its own memory without a lock. Used on one event loop. The table must outlive it.
class RateLimitLeases {
 public:
  using Query = RateLimitTable::Query;
  using Decision = RateLimitTable::Decision;
  static constexpr std::size_t kSlots = 1024;

  explicit RateLimitLeases(RateLimitTable& table) : table_(table) {}
  ~RateLimitLeases();
  RateLimitLeases(const RateLimitLeases&) = delete;
  RateLimitLeases& operator=(const RateLimitLeases&) = delete;

  // These two have the contracts of RateLimitTable's functions.
  Decision try_acquire(const Query& query, std::int64_t now_ms);
  Decision peek(const Query& query, std::int64_t now_ms);

  // Returns the number of calls to the table, each of which takes a lock.
  std::uint64_t table_call_count() const { return table_calls_; }

 private:
  struct alignas(64) Slot {
    Query query;
    RateLimitTable::Lease lease;
    std::int64_t next_token_ms = 0;  // the end of QuotaStatus::wait_ms
    std::uint32_t unleased = 0;      // the key's remaining quota without this lease

    bool covers(const Query& wanted, std::int64_t now_ms) const {
      return now_ms < lease.expires_ms && query == wanted;
    }
    Decision allow(std::uint32_t tokens, std::int64_t now_ms) const;
  };
  Slot& slot_for(std::uint64_t key);
  Decision acquire_from_table(Slot& slot, const Query& query, std::int64_t now_ms);
  void release(Slot& slot);

  RateLimitTable& table_;
  std::vector<Slot> slots_;  // direct-mapped by key; allocated at the first request
  std::int64_t last_request_ms_ = 0;
  std::uint64_t table_calls_ = 0;
};

}  // namespace meridian::edge::limits
