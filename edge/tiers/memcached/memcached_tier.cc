#include "edge/tiers/memcached/memcached_tier.h"

#include <algorithm>
#include <utility>

namespace meridian {

using memcached::MemcachedKey;

MemcachedTier::MemcachedTier(EventLoop& loop, Resolver& resolver, memcached::ServerPool& pool)
    : loop_(loop), pool_(pool), stats_timer_(loop, [this] { on_stats_timer(); }) {
  for (std::size_t i = 0; i < pool.size(); ++i) {
    connections_.push_back(
        std::make_unique<memcached::MemcachedConnection>(loop, resolver, pool, pool.server(i)));
  }
  stats_timer_.arm(pool.options().stats_interval_ms);
}

std::unique_ptr<AsyncOperation> MemcachedTier::find(std::string_view key, Done done) {
  const MemcachedKey wire_key(key);
  return connection_for(wire_key).get(wire_key, key, std::move(done));
}

bool MemcachedTier::is_idle() const {
  return std::all_of(connections_.begin(), connections_.end(),
                     [](const auto& connection) { return connection->is_idle(); });
}

void MemcachedTier::refresh_server_stats() {
  for (const auto& connection : connections_) connection->request_stats();
}

void MemcachedTier::on_stats_timer() {
  if (pool_.try_claim_stats_poll(loop_.now_ms())) refresh_server_stats();
  stats_timer_.arm(pool_.options().stats_interval_ms);
}

void MemcachedTier::get(std::string_view key, Done done) {
  const std::uint64_t id = next_get_++;
  // Both the lambda and this function need `done`. If find() returns nullptr, the lambda never runs, and this
  // function reports the miss.
  auto shared = std::make_shared<Done>(std::move(done));
  auto lookup = find(key, [this, id, shared](Ref<const Object> object) {
    const auto over = gets_.extract(id);
    (*shared)(std::move(object));
  });
  if (!lookup) return (*shared)({});
  gets_.emplace(id, std::move(lookup));
}

void MemcachedTier::put(Ref<const Object> object) {
  const std::uint32_t keep_s =
      memcached::memcached_ttl_s(object->meta(), loop_.wall_ms() / 1000, pool_.options().keep_stale_s);
  if (keep_s == 0 || memcached::object_content_bytes(*object) > pool_.options().max_object_bytes) {
    pool_.count_refused_object();
    return remove(object->key());
  }
  const MemcachedKey key(object->key());
  connection_for(key).set(key, *object, keep_s);
}

void MemcachedTier::remove(std::string_view key) {
  const MemcachedKey wire_key(key);
  connection_for(wire_key).remove(wire_key);
}

}  // namespace meridian
