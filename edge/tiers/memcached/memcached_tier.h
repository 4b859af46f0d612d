#pragma once

#include <memory>
#include <unordered_map>
#include <vector>

#include "edge/tiers/memcached/memcached_connection.h"
#include "edge/tiers/memcached/server_pool.h"
#include "edge/tiers/tier.h"

namespace meridian {

// One worker's client for the region's memcached servers, with a connection to each.
// - A get completes within its time budget, whatever the servers do.
// - A returned object is complete, belongs to the key, and is exactly what an edge of the region stored.
// - Writes and removals are fire-and-forget. A removal may fail, so the caller must check each returned
//   object against the purges since it was fetched (ObjectMeta::fill_seq).
//
// Use on the worker's event loop. The loop, the resolver and the server pool must outlive the tier. A lookup
// that is pending when the tier is destroyed never completes.
class MemcachedTier final : public Tier {
 public:
  using Done = std::function<void(Ref<const Object>)>;
  MemcachedTier(EventLoop& loop, Resolver& resolver, memcached::ServerPool& pool);

  // Starts a lookup and calls `done` once, never from inside find(). Destroying the returned operation
  // cancels the lookup. Returns nullptr, without calling `done`, if the circuit breaker is open or the queue
  // is full.
  [[nodiscard]] std::unique_ptr<AsyncOperation> find(std::string_view key, Done done);
  // Returns true if no request is waiting for a reply.
  bool is_idle() const;
  // Requests statistics from all servers; stats() includes them once is_idle() is true again. Also runs
  // periodically.
  void refresh_server_stats();

  std::string_view name() const override { return "memcached"; }
  void get(std::string_view key, Done done) override;
  // Stores the object. If it is too large or expires too soon, removes the key's previous object instead.
  void put(Ref<const Object> object) override;
  void remove(std::string_view key) override;
  // Returns process-wide totals. Objects, bytes and evictions come from the servers' latest statistics.
  TierStats stats() const override { return pool_.stats(); }

 private:
  memcached::MemcachedConnection& connection_for(const memcached::MemcachedKey& key) {
    return *connections_[pool_.server_index_for_key(key)];
  }
  void on_stats_timer();

  EventLoop& loop_;
  memcached::ServerPool& pool_;
  std::vector<std::unique_ptr<memcached::MemcachedConnection>> connections_;
  // Owns the lookups started by get(), whose callers hold no AsyncOperation.
  std::unordered_map<std::uint64_t, std::unique_ptr<AsyncOperation>> gets_;
  std::uint64_t next_get_ = 0;
  Timer stats_timer_;
};

}  // namespace meridian
