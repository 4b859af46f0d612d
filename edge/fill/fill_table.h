#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "edge/fill/answer_kinds.h"
#include "edge/fill/fill.h"
#include "edge/fill/hint_table.h"
#include "lib/base/mutex.h"

namespace meridian::edge {

// Lets a request join any running fill.
struct AcceptAnyFill {
  bool operator()(const Fill&) const { return true; }
};

// The running fills that further requests may join, by key. Also counts invalidations by key, so that a fill
// does not store what was invalidated while it ran. Shared by all workers; thread-safe, sharded.
class FillTable {
 public:
  // The running fill for this key (`joined`), or else a new one from `make`, which the caller must produce.
  // A fill that began before the last invalidation of its primary key is not joined, nor is one that
  // `may_join` refuses. Both functions are called under the shard's lock.
  template <class Make, class MayJoin = AcceptAnyFill>
  std::shared_ptr<Fill> join_or_start(std::uint64_t hash, const std::string& key, std::uint64_t primary_hash,
                                      bool& joined, Make&& make, MayJoin&& may_join = MayJoin()) {
    const std::uint32_t now = generation(primary_hash);
    Shard& shard = shard_of(hash);
    MutexLock lock(shard.mutex);
    Entry& entry = shard.fills[key];
    joined = entry.fill != nullptr && entry.generation == now && may_join(*entry.fill);
    if (!joined) entry = {make(), now};
    return entry.fill;
  }
  // The running fill for this key, if it may be joined; else nullptr.
  std::shared_ptr<Fill> find(std::uint64_t hash, const std::string& key, std::uint64_t primary_hash);
  // Further requests do not join this fill; those that have joined keep it. Does nothing when another fill
  // has taken its place.
  void close_to_joiners(std::uint64_t hash, const std::string& key, const Fill& fill);
  // Requests find the running fill under this key too, unless an equally new one is there. `began_at` is the
  // generation of the primary key when the fill began.
  void add_alias_key(std::uint64_t hash, const std::string& key, std::uint64_t primary_hash,
                     std::uint32_t began_at, std::shared_ptr<Fill> fill);

  // Counts the invalidations of the key. A fetch notes the number before it asks the origin, and stores the
  // response only if the number is still the same.
  std::uint32_t generation(std::uint64_t hash) const {
    return generation_at(hash).load(std::memory_order_acquire);
  }
  // The key was invalidated: fills that run are neither stored nor joined any more. Keys share counters, so
  // now and then the fill of another key is not stored either, which costs one fetch.
  void invalidate(std::uint64_t hash) { generation_at(hash).fetch_add(1, std::memory_order_acq_rel); }

  // The kinds of answer to expect from fills that have no head yet.
  CacheabilityPredictor& cacheability_predictor() { return cacheability_predictor_; }
  EarlyHintsTable& early_hints() { return early_hints_; }

 private:
  static constexpr std::size_t kShards = 64;
  static constexpr std::size_t kGenerations = std::size_t{1} << 17U;
  struct Entry {
    std::shared_ptr<Fill> fill;
    std::uint32_t generation = 0;  // of the primary key, when it began
  };
  struct Shard {
    // Guards one shard of the running fills. Held while an entry is found or added. Taken before a fill's.
    mutable Mutex mutex;
    std::unordered_map<std::string, Entry> fills GUARDED_BY(mutex);
  };
  Shard& shard_of(std::uint64_t hash) { return shards_[(hash >> 56U) % kShards]; }
  std::atomic_ref<std::uint32_t> generation_at(std::uint64_t hash) const {
    return std::atomic_ref(generations_[hash % kGenerations]);
  }

  std::array<Shard, kShards> shards_;
  CacheabilityPredictor cacheability_predictor_;
  EarlyHintsTable early_hints_;
  // Plain numbers are zeroed at once; atomics would be constructed one by one.
  mutable std::vector<std::uint32_t> generations_ = std::vector<std::uint32_t>(kGenerations);
};

}  // namespace meridian::edge
