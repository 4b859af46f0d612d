#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "edge/tiers/adaptive_fifo.h"
#include "edge/tiers/object_shard.h"

namespace meridian {

// Makes all changes to some shards of the RAM tier's index, and keeps the eviction queues of their objects.
// Not thread-safe: RamTier has one lock for each partition. Functions return the objects that they remove, so
// that the caller can free them outside that lock.
class RamPartition final : private EvictionPolicy::EntryAccessor {
 public:
  struct Evicted {
    Ref<const Object> object;
    bool reused = false;  // true if the object was requested again after it was cached
  };

  // The number of `shards` is a power of two. `number` identifies the partition in `group`.
  RamPartition(std::span<ObjectShard> shards, FifoGroup& group, unsigned number);

  // In find() and insert(), `shard` is the number of the key's shard in the tier, and `hash` is the key's
  // hash for that shard.
  std::optional<EntryId> find(unsigned shard, std::uint64_t hash, std::string_view key) const;
  void insert(unsigned shard, std::uint64_t hash, Ref<const Object> object);
  const Object& object(EntryId id) const { return shard_of(id).object(node_of(id)); }
  Ref<const Object> replace(EntryId id, Ref<const Object> object);
  Ref<const Object> erase(EntryId id);
  // Evicts the oldest object of a queue. Returns no object if the queue is empty or the object is retained.
  Evicted try_evict(FifoGroup::QueueKind queue, bool may_retain);
  // Evicts this partition's next victim. Returns no object if the partition is empty.
  Evicted evict();
  // Frees the index and the popularity history of an empty partition. Call set_tier_capacity() afterwards.
  void reset();
  void set_tier_capacity(std::uint64_t bytes) { policy_.set_capacity(bytes); }

  std::uint64_t object_count() const { return object_count_; }
  std::uint64_t overhead_bytes() const { return index_bytes_ + policy_.footprint_bytes(); }

 private:
  std::uint64_t bytes(EntryId id) override { return object(id).footprint_bytes(); }
  std::uint64_t hash(EntryId id) override { return object(id).key_hash(); }
  unsigned frequency(EntryId id) override { return shard_of(id).hit_count(node_of(id)); }
  void set_frequency(EntryId id, unsigned frequency) override {
    shard_of(id).set_hit_count(node_of(id), frequency);
  }

  EntryId entry_id(unsigned shard, ObjectShard::NodeId node) const {
    return node << shard_bits_ | (shard & shard_mask_);
  }
  ObjectShard& shard_of(EntryId id) const { return shards_[id & shard_mask_]; }
  ObjectShard::NodeId node_of(EntryId id) const { return id >> shard_bits_; }
  Ref<const Object> remove_from_index(EntryId id);

  const std::span<ObjectShard> shards_;
  const unsigned shard_bits_;
  const unsigned shard_mask_;
  const AdaptiveFifo::Options policy_options_;
  AdaptiveFifo policy_;
  std::uint64_t object_count_ = 0;
  std::uint64_t index_bytes_ = 0;
};

}  // namespace meridian
