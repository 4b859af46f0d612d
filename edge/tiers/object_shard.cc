#include "edge/tiers/object_shard.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "edge/tiers/eviction_policy.h"
#include "lib/base/check.h"

namespace meridian {

Ref<const Object> ObjectShard::find(std::uint64_t hash, std::string_view key) {
  MutexLock lock(mutex_);
  const Link link = find_link(make_fingerprint(hash), key);
  if (link == 0) {
    ++lookups_.misses;
    return {};
  }
  ++lookups_.hits;
  Node& node = nodes_[link - 1];
  // The counter saturates, so hits on popular objects do not dirty the CPU cache line.
  if ((node.fingerprint_and_frequency & kFrequencyMask) < EvictionPolicy::kMaxFrequency) {
    ++node.fingerprint_and_frequency;
  } else {
    node.object->set_hot_in_ram(true);
  }
  return Ref<const Object>::add_ref_and_wrap(node.object);
}

ObjectShard::LookupCounts ObjectShard::lookup_counts() const {
  MutexLock lock(mutex_);
  return lookups_;
}

ObjectShard::Link ObjectShard::find_link(std::uint32_t print, std::string_view key) const {
  if (bucket_count_ == 0) return 0;
  Link link = buckets_[bucket_index(print)];
  while (link != 0) {
    const Node& node = nodes_[link - 1];
    if (node.fingerprint() == print && node.object->key() == key) return link;
    link = node.next;
  }
  return 0;
}

std::optional<ObjectShard::NodeId> ObjectShard::find_node(std::uint64_t hash, std::string_view key) const {
  MutexLock lock(mutex_);
  const Link link = find_link(make_fingerprint(hash), key);
  if (link == 0) return std::nullopt;
  return link - 1;
}

ObjectShard::InsertResult ObjectShard::insert(std::uint64_t hash, Ref<const Object> object) {
  MutexLock lock(mutex_);
  const std::size_t before = footprint_bytes_locked();
  if (object_count_ == bucket_count_) add_bucket();
  const NodeId id = allocate_node();
  const std::uint32_t print = make_fingerprint(hash);
  Link& head = buckets_[bucket_index(print)];
  nodes_[id] = {object.release(), head, print << kFrequencyBits};
  head = id + 1;
  ++object_count_;
  return {id, footprint_bytes_locked() - before};
}

ObjectShard::NodeId ObjectShard::allocate_node() {
  if (free_ != 0) {
    const NodeId id = free_ - 1;
    free_ = nodes_[id].next;
    return id;
  }
  nodes_.grow_to_include(fresh_node_);
  return fresh_node_++;
}

void ObjectShard::add_bucket() {
  const std::size_t fresh = bucket_count_++;
  buckets_.grow_to_include(fresh);
  if (bucket_count_ == 2 * round_) round_ *= 2;
  if (fresh == 0) return;
  // Linear hashing split: move the entries that now map to the new bucket out of its parent bucket.
  Link* from = &buckets_[fresh & (std::bit_floor(fresh) - 1)];
  Link* to = &buckets_[fresh];
  while (*from != 0) {
    Node& node = nodes_[*from - 1];
    if (bucket_index(node.fingerprint()) != fresh) {
      from = &node.next;
      continue;
    }
    *to = std::exchange(*from, std::exchange(node.next, 0));
    to = &node.next;
  }
}

Ref<const Object> ObjectShard::replace_object(NodeId node, Ref<const Object> object) {
  MutexLock lock(mutex_);
  nodes_[node].object->set_hot_in_ram(false);
  return Ref<const Object>::adopt(std::exchange(nodes_[node].object, object.release()));
}

Ref<const Object> ObjectShard::remove_node(NodeId id) {
  MutexLock lock(mutex_);
  Node& node = nodes_[id];
  Link* link = &buckets_[bucket_index(node.fingerprint())];
  while (*link != id + 1) {
    CHECK(*link != 0);
    link = &nodes_[*link - 1].next;
  }
  *link = std::exchange(node.next, free_);
  free_ = id + 1;
  --object_count_;
  node.object->set_hot_in_ram(false);
  return Ref<const Object>::adopt(std::exchange(node.object, nullptr));
}

const Object& ObjectShard::object(NodeId node) const { return *nodes_[node].object; }

unsigned ObjectShard::hit_count(NodeId node) const {
  MutexLock lock(mutex_);
  return nodes_[node].fingerprint_and_frequency & kFrequencyMask;
}

void ObjectShard::set_hit_count(NodeId node, unsigned frequency) {
  MutexLock lock(mutex_);
  nodes_[node].object->set_hot_in_ram(false);
  std::uint32_t& word = nodes_[node].fingerprint_and_frequency;
  word = (word & ~kFrequencyMask) | (frequency & kFrequencyMask);
}

bool ObjectShard::contains_same_object(std::uint64_t hash, const Object& object) const {
  MutexLock lock(mutex_);
  const Link link = find_link(make_fingerprint(hash), object.key());
  return link != 0 && nodes_[link - 1].object == &object.original();
}

ObjectShard::NodeId ObjectShard::collect_objects(NodeId from, std::size_t max_nodes,
                                                 std::optional<unsigned> frequency,
                                                 std::vector<Ref<const Object>>& to) const {
  MutexLock lock(mutex_);
  const NodeId end = static_cast<NodeId>(std::min<std::size_t>(std::size_t{from} + max_nodes, fresh_node_));
  for (NodeId id = from; id < end; ++id) {
    const Node& node = nodes_[id];
    if (node.object == nullptr) continue;
    if (frequency && (node.fingerprint_and_frequency & kFrequencyMask) != *frequency) continue;
    to.push_back(Ref<const Object>::add_ref_and_wrap(node.object));
  }
  return end < fresh_node_ ? end : 0;
}

ObjectShard::NodeId ObjectShard::decay_saturated_hit_counts(NodeId from, std::size_t max_nodes) {
  MutexLock lock(mutex_);
  const NodeId end = static_cast<NodeId>(std::min<std::size_t>(std::size_t{from} + max_nodes, fresh_node_));
  for (NodeId id = from; id < end; ++id) {
    Node& node = nodes_[id];
    if (node.object != nullptr &&
        (node.fingerprint_and_frequency & kFrequencyMask) == EvictionPolicy::kMaxFrequency) {
      --node.fingerprint_and_frequency;
      node.object->set_hot_in_ram(false);
    }
  }
  return end < fresh_node_ ? end : 0;
}

std::size_t ObjectShard::footprint_bytes() const {
  MutexLock lock(mutex_);
  return footprint_bytes_locked();
}

void ObjectShard::clear() {
  MutexLock lock(mutex_);
  for (NodeId id = 0; id < fresh_node_; ++id) {
    if (nodes_[id].object == nullptr) continue;
    nodes_[id].object->set_hot_in_ram(false);
    nodes_[id].object->unref();
  }
  buckets_ = {};
  nodes_ = {};
  bucket_count_ = object_count_ = 0;
  round_ = 1;
  fresh_node_ = 0;
  free_ = 0;
}

}  // namespace meridian
