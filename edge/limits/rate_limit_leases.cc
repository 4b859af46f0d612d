#include "edge/limits/rate_limit_leases.h"

#include <algorithm>

namespace meridian::edge::limits {

RateLimitLeases::~RateLimitLeases() {
  for (Slot& slot : slots_) release(slot);
}

RateLimitLeases::Decision RateLimitLeases::Slot::allow(std::uint32_t tokens, std::int64_t now_ms) const {
  return {.quota_status = {unleased + tokens, std::max<std::int64_t>(next_token_ms - now_ms, 1)}};
}

RateLimitLeases::Slot& RateLimitLeases::slot_for(std::uint64_t key) {
  if (slots_.empty()) slots_ = std::vector<Slot>(kSlots);
  return slots_[key % kSlots];
}

RateLimitLeases::Decision RateLimitLeases::peek(const Query& query, std::int64_t now_ms) {
  const Slot& slot = slot_for(query.key);
  const std::uint32_t tokens = slot.lease.tokens.load(std::memory_order_relaxed);
  if (tokens > 0 && slot.covers(query, now_ms)) return slot.allow(tokens, now_ms);
  ++table_calls_;
  return table_.peek(query, now_ms);
}

RateLimitLeases::Decision RateLimitLeases::try_acquire(const Query& query, std::int64_t now_ms) {
  last_request_ms_ = now_ms;
  Slot& slot = slot_for(query.key);
  std::uint32_t tokens = slot.lease.tokens.load(std::memory_order_relaxed);
  // The exchange fails only if the table has just revoked the lease.
  if (tokens > 0 && slot.covers(query, now_ms) &&
      slot.lease.tokens.compare_exchange_strong(tokens, tokens - 1, std::memory_order_relaxed))
    return slot.allow(tokens - 1, now_ms);
  return acquire_from_table(slot, query, now_ms);
}

RateLimitLeases::Decision RateLimitLeases::acquire_from_table(Slot& slot, const Query& query,
                                                              std::int64_t now_ms) {
  ++table_calls_;
  // A key keeps its slot for one more lifetime after its lease, and gets a lease if it repeats in that time.
  const bool is_taken = now_ms < slot.lease.expires_ms + RateLimitTable::lease_lifetime_ms(slot.query.quota);
  if (!is_taken) {
    release(slot);
    slot.query = query;
    slot.lease.expires_ms = now_ms;
  }
  if (!is_taken || slot.query.key != query.key) return table_.try_acquire(query, now_ms);
  const Decision decision = table_.try_acquire(query, now_ms, &slot.lease);
  slot.query = query;
  slot.unleased = decision.quota_status.remaining - slot.lease.granted;
  slot.next_token_ms = now_ms + decision.quota_status.wait_ms;
  return decision;
}

void RateLimitLeases::release(Slot& slot) {
  if (slot.lease.granted == 0) return;
  ++table_calls_;
  table_.release(slot.query.key, slot.lease, last_request_ms_);
}

}  // namespace meridian::edge::limits
