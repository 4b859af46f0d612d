#pragma once

#include <memory>
#include <unordered_map>
#include <vector>

#include "edge/tiers/memcached/line.h"
#include "edge/tiers/memcached/server_pool.h"
#include "edge/tiers/tier.h"

namespace meridian {

// One worker's view of the region's memcached servers, with a connection to each on the worker's loop. A get
// ends within its budget, whatever the servers do. Writes and removals are sent when the call returns, and
// their outcome is not reported. A returned object is complete, belongs to the key, and is as some edge of
// the region has stored it. A removal may fail and leave the object in memcached. So the caller must compare
// the object's fill_seq with the purges.
//
// On its worker's loop. The loop, the resolver and the shared servers outlive the tier. A lookup that still
// exists when the tier is destroyed is never answered.
class MemcachedTier final : public Tier {
 public:
  using Done = std::function<void(Ref<const Object>)>;
  MemcachedTier(EventLoop& loop, Resolver& resolver, memcached::ServerPool& pool);

  // Destroying the returned operation cancels the lookup; `done` is called once, never inside find(). Returns
  // nullptr for an immediate miss (breaker open, queue full); `done` is then not called.
  [[nodiscard]] std::unique_ptr<Operation> find(std::string_view key, Done done);
  // Whether all requests have been answered.
  bool idle() const;
  // Requests the statistics of all servers. stats() has them when idle() is true again. This also happens
  // regularly.
  void refresh_server_stats();

  std::string_view name() const override { return "memcached"; }
  void get(std::string_view key, Done done) override;
  // An object that is too large, or expires too soon, is refused, and the previous object of the key is
  // removed.
  void put(Ref<const Object> object) override;
  void remove(std::string_view key) override;
  // Totals of the process; objects, bytes and evictions are the servers' own, as of their last answer.
  TierStats stats() const override { return pool_.stats(); }

 private:
  memcached::MemcachedConnection& connection_for(const memcached::WireKey& key) {
    return *connections_[pool_.server_of(key)];
  }
  void on_stats_timer();

  EventLoop& loop_;
  memcached::ServerPool& pool_;
  std::vector<std::unique_ptr<memcached::MemcachedConnection>> connections_;
  // The operations of get(), whose caller holds no operation.
  std::unordered_map<std::uint64_t, std::unique_ptr<Operation>> gets_;
  std::uint64_t next_get_ = 0;
  Timer stats_timer_;
};

}  // namespace meridian
