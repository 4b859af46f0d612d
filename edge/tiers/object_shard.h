#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "edge/tiers/object.h"
#include "edge/tiers/paged_array.h"
#include "lib/base/mutex.h"

namespace meridian {

// One shard of the RAM tier's index: finds objects by key and counts their hits. A chained hash table with 20
// bytes per object. It grows one bucket at a time (linear hashing: Litwin, VLDB 1980), so no insert rehashes
// everything. Any thread may read; the tier serialises writers. Owns one reference to each object. Every
// function holds the lock only briefly and frees no object under it.
class alignas(64) ObjectShard {
 public:
  using NodeId = std::uint32_t;
  struct InsertResult {
    NodeId node;
    std::size_t grown_bytes;  // bytes by which the index grew
  };
  struct LookupCounts {
    std::uint64_t hits = 0;
    std::uint64_t misses = 0;
  };

  ObjectShard() = default;
  ObjectShard(const ObjectShard&) = delete;
  ObjectShard& operator=(const ObjectShard&) = delete;
  ~ObjectShard() { clear(); }

  // Looks up a key on the cache hit path. `hash` must be well mixed; the shard uses its low 30 bits.
  Ref<const Object> find(std::uint64_t hash, std::string_view key) EXCLUDES(mutex_);
  LookupCounts lookup_counts() const EXCLUDES(mutex_);

  // The following functions are for writers, which the caller must serialise.
  std::optional<NodeId> find_node(std::uint64_t hash, std::string_view key) const EXCLUDES(mutex_);
  InsertResult insert(std::uint64_t hash, Ref<const Object> object) EXCLUDES(mutex_);
  // Replaces the node's object by another with the same key, and returns the old object. The hit count is
  // preserved.
  Ref<const Object> replace_object(NodeId node, Ref<const Object> object) EXCLUDES(mutex_);
  Ref<const Object> remove_node(NodeId node) EXCLUDES(mutex_);
  // Returns the node's object. The reference is valid until a writer changes the node. Needs no lock, because
  // only writers change the pointer.
  const Object& object(NodeId node) const MERIDIAN_TSA(no_thread_safety_analysis);
  unsigned hit_count(NodeId node) const EXCLUDES(mutex_);
  void set_hit_count(NodeId node, unsigned frequency) EXCLUDES(mutex_);
  // Appends the objects of up to `max_nodes` nodes, starting at `from`, to `to`. If `frequency` is set,
  // appends only objects with that hit count. Returns the next node to scan, or 0 at the end.
  NodeId collect_objects(NodeId from, std::size_t max_nodes, std::optional<unsigned> frequency,
                         std::vector<Ref<const Object>>& to) const EXCLUDES(mutex_);
  // Decrements each saturated hit count in up to `max_nodes` nodes, starting at `from`. Returns the next node
  // to scan, or 0 at the end. Thread-safe.
  NodeId decay_saturated_hit_counts(NodeId from, std::size_t max_nodes) EXCLUDES(mutex_);
  // Returns true if the object's key maps to this exact instance. Thread-safe.
  bool contains_same_object(std::uint64_t hash, const Object& object) const EXCLUDES(mutex_);
  // Removes all objects and frees the index memory.
  void clear() EXCLUDES(mutex_);
  std::size_t footprint_bytes() const EXCLUDES(mutex_);

 private:
  static constexpr unsigned kFrequencyBits = 2;
  static constexpr std::uint32_t kFrequencyMask = (1U << kFrequencyBits) - 1;
  // A link is a node's number plus one; 0 ends a chain.
  using Link = std::uint32_t;
  struct Node {
    const Object* object;
    Link next;
    std::uint32_t fingerprint_and_frequency;
    std::uint32_t fingerprint() const { return fingerprint_and_frequency >> kFrequencyBits; }
  };

  static std::uint32_t make_fingerprint(std::uint64_t hash) {
    return static_cast<std::uint32_t>(hash) >> kFrequencyBits;
  }
  std::size_t bucket_index(std::uint32_t print) const REQUIRES(mutex_) {
    const std::size_t bucket = print & (2 * round_ - 1);
    return bucket < bucket_count_ ? bucket : bucket & (round_ - 1);
  }
  Link find_link(std::uint32_t print, std::string_view key) const REQUIRES(mutex_);
  NodeId allocate_node() REQUIRES(mutex_);
  void add_bucket() REQUIRES(mutex_);
  std::size_t footprint_bytes_locked() const REQUIRES(mutex_) {
    return nodes_.footprint_bytes() + buckets_.footprint_bytes();
  }

  // Guards this shard's index. A hit takes it unless the object is hot. Held for a few instructions. Lock
  // order: after the SSD log's lock.
  mutable Mutex mutex_;
  PagedArray<Link, 256> buckets_ GUARDED_BY(mutex_);
  PagedArray<Node, 128> nodes_ GUARDED_BY(mutex_);
  std::size_t bucket_count_ GUARDED_BY(mutex_) = 0;
  std::size_t round_ GUARDED_BY(mutex_) = 1;  // the largest power of two that is not above bucket_count_
  std::size_t object_count_ GUARDED_BY(mutex_) = 0;
  NodeId fresh_node_ GUARDED_BY(mutex_) = 0;  // first node that has never been used
  Link free_ GUARDED_BY(mutex_) = 0;          // head of the free list of nodes
  LookupCounts lookups_ GUARDED_BY(mutex_);
};

}  // namespace meridian
