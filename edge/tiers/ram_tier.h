#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <vector>

#include "edge/tiers/eviction_policy.h"
#include "edge/tiers/object_shard.h"
#include "edge/tiers/tier.h"
#include "lib/base/mutex.h"

namespace meridian {

// The in-memory cache tier, shared by all workers. A lookup briefly locks one of many index shards. Writes
// (one per fill) are serialised by a separate lock, which keeps the eviction order and the byte total exact
// across shards. The total includes allocator rounding, the index, queues and ghost entries, and never
// exceeds the capacity after an insert returns. Lock order: the writer lock, then a shard. Objects are freed
// outside both.
class RamTier final : public Tier {
 public:
  struct Evicted {
    Ref<const Object> object;
    bool reused = false;  // true if the object was requested again after it was cached
  };
  struct Options {
    std::uint64_t capacity_bytes = 256ULL << 20U;
    double max_object_share = 0.1;  // an object larger than this share of the capacity is refused
    unsigned shards = 0;            // number of index shards, a power of two; 0 derives it from the capacity

    // Called for each evicted object, on the thread whose insert caused the eviction, with no locks held.
    std::function<void(Evicted)> on_evict = {};
  };
  explicit RamTier(Options options);
  ~RamTier() override;

  // Looks up a key without allocating, under one short lock. `hash` is hash_cache_key(key).
  Ref<const Object> find(std::uint64_t hash, std::string_view key);
  // Stores the object only if `still_valid` returns true; otherwise changes nothing and returns false.
  // `still_valid` runs under the writer lock, so it must be short and take no lock that callers of this tier
  // hold.
  //
  // An invalidation must first make `still_valid` return false and then remove the key. A concurrent put is
  // thus either rejected or removed, and the invalidated object can never be found.
  bool put_if(const Ref<const Object>& object, const std::function<bool()>& still_valid);
  // Like put_if(), but only if the key is absent: an object in RAM is newer than one found in another tier.
  bool put_if_absent(const Ref<const Object>& object, const std::function<bool()>& still_valid);
  // Removes the key only if it still maps to this exact object. Returns false if it maps to another object.
  bool remove_if_current(const Object& object);
  // Returns true if the key is present. Does not count as a lookup.
  bool has_key(std::uint64_t hash, std::string_view key) const;
  // Returns true if the object's key maps to this exact instance. Does not count as a lookup.
  bool contains_same_object(const Object& object) const;
  // Replaces `expected` by `next`, which has the same key. Returns false, and changes nothing, if the key has
  // another object by now, or if `next` is too large.
  bool replace(const Object& expected, Ref<const Object> next);
  std::uint64_t max_object_bytes() const { return max_object_bytes_.load(std::memory_order_relaxed); }
  std::uint64_t capacity_bytes() const { return capacity_bytes_.load(std::memory_order_relaxed); }
  // Changes the capacity and immediately evicts objects that no longer fit. A large reduction also resets the
  // popularity history.
  void set_capacity(std::uint64_t capacity_bytes);

  // scan_next_batch() scans all objects in small steps, and keeps its position in a ScanCursor. Each step
  // appends zero or more objects to `to`. If `frequency` is set, only objects with exactly that hit count are
  // appended.
  //
  // Objects added or removed meanwhile may or may not be seen. At the end, scan_next_batch() returns false
  // and resets the cursor.
  struct ScanCursor {
    unsigned shard = 0;
    ObjectShard::NodeId node = 0;
  };
  bool scan_next_batch(ScanCursor& place, std::vector<Ref<const Object>>& to,
                       std::optional<unsigned> frequency = {}) const;
  // Advances the cursor like scan_next_batch(), and decrements each hit count that is at its maximum. A later
  // scan can then tell which objects were requested since. As a side effect, an object that is not requested
  // again is evicted one pass through the eviction queue sooner.
  bool decay_saturated_hit_counts(ScanCursor& place);

  std::string_view name() const override { return "ram"; }
  void get(std::string_view key, std::function<void(Ref<const Object>)> done) override;
  // Stores the object. If the object is refused, any older object with the same key is removed.
  void put(Ref<const Object> object) override;
  void remove(std::string_view key) override;
  TierStats stats() const override;

 private:
  class Entries;
  // The shard of a key, and the key's hash within this tier.
  struct KeyLocation {
    std::uint64_t hash;
    unsigned shard;
  };
  using EvictedList = std::vector<Evicted>;

  KeyLocation shard_and_hash_for_key(std::uint64_t hash) const;
  EntryId make_entry_id(unsigned shard, ObjectShard::NodeId node) const {
    return node << shard_bits_ | shard;
  }
  ObjectShard& shard_for_entry(EntryId id) const { return shards_[id & (shard_count_ - 1)]; }
  ObjectShard::NodeId node_for_entry(EntryId id) const { return id >> shard_bits_; }

  // Advances the cursor to the next shard if the current one is finished. Returns false after the last shard.
  bool advance_cursor(ScanCursor& place) const;
  std::uint64_t overhead_bytes() const REQUIRES(writer_mutex_);
  std::uint64_t used_bytes() const REQUIRES(writer_mutex_) { return overhead_bytes() + object_bytes_; }
  bool has_key(const KeyLocation& place, std::string_view key) const {
    return shards_[place.shard].find_node(place.hash, key).has_value();
  }
  // Stores the object and returns the object that it replaced, which the caller must release outside the
  // lock.
  Ref<const Object> put_locked(const Ref<const Object>& object, std::uint64_t bytes, EvictedList& evicted)
      REQUIRES(writer_mutex_);
  void insert(const KeyLocation& place, const Ref<const Object>& object, std::uint64_t bytes)
      REQUIRES(writer_mutex_);
  // Rebuilds the index and the eviction queues after a large capacity reduction, keeping the newest objects
  // that fit.
  void rebuild_index(EvictedList& evicted) REQUIRES(writer_mutex_);
  Ref<const Object> replace_entry_object(EntryId id, Ref<const Object> object, std::uint64_t bytes)
      REQUIRES(writer_mutex_);
  Ref<const Object> extract_entry(EntryId id) REQUIRES(writer_mutex_);
  Ref<const Object> erase(EntryId id) REQUIRES(writer_mutex_);
  void evict_to_fit(std::uint64_t bytes, EvictedList& evicted) REQUIRES(writer_mutex_);
  void notify_evicted(EvictedList evicted) const EXCLUDES(writer_mutex_);

  const Options options_;
  const std::uint64_t seed_;
  const unsigned shard_count_;
  const unsigned shard_bits_;
  const std::unique_ptr<ObjectShard[]> shards_;
  std::atomic<std::uint64_t> max_object_bytes_{0};
  // Capacity of the tier; written only while `writer_mutex_` is locked.
  std::atomic<std::uint64_t> capacity_bytes_{0};

  // Guards the eviction order and the byte totals. Held for one insertion or removal. Acquired before any
  // shard lock.
  mutable Mutex writer_mutex_;
  // Eviction policy; its entry ids come from make_entry_id().
  std::unique_ptr<EvictionPolicy> policy_ GUARDED_BY(writer_mutex_);
  std::uint64_t object_bytes_ GUARDED_BY(writer_mutex_) = 0;
  std::uint64_t index_bytes_ GUARDED_BY(writer_mutex_) = 0;
  TierStats counts_ GUARDED_BY(writer_mutex_);
};

}  // namespace meridian
