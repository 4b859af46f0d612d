#include "edge/tiers/ram_partition.h"

#include <bit>
#include <utility>

#include "lib/base/check.h"

namespace meridian {

RamPartition::RamPartition(std::span<ObjectShard> shards, FifoGroup& group, unsigned number)
    : shards_(shards),
      shard_bits_(static_cast<unsigned>(std::countr_zero(shards.size()))),
      shard_mask_(static_cast<unsigned>(shards.size() - 1)),
      policy_options_{.group = &group, .partition = number},
      policy_(policy_options_) {}

std::optional<EntryId> RamPartition::find(unsigned shard, std::uint64_t hash, std::string_view key) const {
  const auto node = shards_[shard & shard_mask_].find_node(hash, key);
  if (!node) return std::nullopt;
  return entry_id(shard, *node);
}

void RamPartition::insert(unsigned shard, std::uint64_t hash, Ref<const Object> object) {
  const auto [node, grown_bytes] = shards_[shard & shard_mask_].insert(hash, std::move(object));
  const EntryId id = entry_id(shard, node);
  CHECK(id < EvictionPolicy::kMaxEntries);
  index_bytes_ += grown_bytes;
  ++object_count_;
  policy_.insert(id, *this);
}

Ref<const Object> RamPartition::replace(EntryId id, Ref<const Object> object) {
  policy_.resize(id, bytes(id), object->footprint_bytes());
  return shard_of(id).replace_object(node_of(id), std::move(object));
}

Ref<const Object> RamPartition::remove_from_index(EntryId id) {
  --object_count_;
  return shard_of(id).remove_node(node_of(id));
}

Ref<const Object> RamPartition::erase(EntryId id) {
  policy_.erase(id, bytes(id));
  return remove_from_index(id);
}

RamPartition::Evicted RamPartition::try_evict(FifoGroup::QueueKind queue, bool may_retain) {
  const auto victim = policy_.try_evict(queue, *this, may_retain);
  return victim ? Evicted{remove_from_index(victim->id), victim->reused} : Evicted{};
}

RamPartition::Evicted RamPartition::evict() {
  const auto victim = policy_.evict(*this);
  return victim ? Evicted{remove_from_index(victim->id), victim->reused} : Evicted{};
}

void RamPartition::reset() {
  CHECK(object_count_ == 0);
  for (ObjectShard& shard : shards_) shard.clear();
  index_bytes_ = 0;
  policy_ = AdaptiveFifo(policy_options_);
}

}  // namespace meridian
