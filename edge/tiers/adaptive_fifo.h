#pragma once

#include "edge/tiers/eviction_policy.h"
#include "edge/tiers/fifo_group.h"
#include "edge/tiers/frequency_sketch.h"
#include "edge/tiers/ghost_queue.h"
#include "edge/tiers/paged_array.h"

namespace meridian {

// Byte-based eviction policy after S3-FIFO (Yang et al., "FIFO queues are all you need for cache eviction",
// SOSP 2023), with an adaptive admission test for the main queue.
//
// New objects enter a small queue. Those that are hit there move to the main queue. The others are evicted,
// and a ghost queue remembers their hashes. The main queue reinserts an object once per hit, up to
// kMaxFrequency.
//
// In S3-FIFO, an object found in the ghost queue always enters the main queue directly. Here it must score
// higher than the main queue's oldest object (TinyLFU, Einziger et al., 2017). The score is its recent
// frequency, discounted for size.
//
// That test suits stable popularity, but when popularity shifts, old objects keep out new ones. So the
// returning object gets a bonus, which adapts to two kinds of mistake:
// - It grows when an object that failed the test is requested again.
// - It shrinks when an object evicted from the main queue is requested again.
// Equally many objects of both kinds are tracked, so the bonus settles where both mistakes are equally
// likely.
class AdaptiveFifo final : public EvictionPolicy {
 public:
  struct Options {
    double small_share = 0.03;  // the small queue's share of the capacity in bytes

    // Exponent by which size lowers an object's retention score: 0 ignores size, 1 divides by it. A large
    // object takes the space of many small ones, which together would get more hits. In bench/replay, the
    // default improves the request hit ratio everywhere and hardly changes the byte hit ratio.
    double size_weight = 0.3;

    // If `group` is set, this policy is one of its partitions, and the capacity is that of the whole group.
    FifoGroup* group = nullptr;
    unsigned partition = 0;
  };
  explicit AdaptiveFifo(const Options& options) : options_(options) {}

  void set_capacity(std::uint64_t bytes) override;
  void insert(EntryId id, EntryAccessor& entries) override;
  void erase(EntryId id, std::uint64_t bytes) override;
  void resize(EntryId id, std::uint64_t old_bytes, std::uint64_t new_bytes) override;
  std::optional<Victim> evict(EntryAccessor& entries) override;
  std::size_t footprint_bytes() const override;
  // Performs one step of evict() on the given queue. Returns nullopt if the queue is empty, or if its oldest
  // object had hits and `may_retain` is true.
  std::optional<Victim> try_evict(FifoGroup::QueueKind queue, EntryAccessor& entries, bool may_retain);

  std::uint64_t small_queue_bytes() const { return small_.bytes; }
  std::uint64_t main_queue_bytes() const { return main_.bytes; }
  // Returns the current admission bonus. It is added to a recently evicted object's frequency score when
  // deciding whether that object may enter the main queue.
  double admission_bonus() const {
    return options_.group != nullptr ? options_.group->admission_bonus() : admission_bonus_;
  }

  static constexpr double kMinAdmissionBonus = -1;
  static constexpr double kMaxAdmissionBonus = FrequencySketch::kMax + 1;
  static constexpr double kAdmissionBonusStep = 0.02;
  // Maximum number of objects that one evict() may skip before it evicts the next regardless. Bounds the
  // search when every object is popular.
  static constexpr unsigned kMaxRounds = 256;

 private:
  static constexpr EntryId kNone = kMaxEntries + 1;
  static constexpr std::uint32_t kInMain = 0x80000000U;
  // Doubly linked list node. The top bit of `newer` identifies the queue.
  struct Link {
    std::uint32_t newer;
    EntryId older;
  };
  struct Queue {
    EntryId newest = kNone;
    EntryId oldest = kNone;
    std::uint64_t bytes = 0;
    std::uint64_t count = 0;
    std::uint32_t mark = 0;
    std::uint32_t oldest_sequence = 0;
    std::uint32_t newest_sequence = 0;  // `oldest_sequence` plus the gaps of all newer entries
    FifoGroup::QueueKind kind() const { return mark == kInMain ? FifoGroup::kMain : FifoGroup::kSmall; }
  };

  Queue& queue_containing(EntryId id) { return (links_[id].newer & kInMain) != 0 ? main_ : small_; }
  void push(Queue& queue, EntryId id, std::uint64_t bytes);
  void unlink(Queue& queue, EntryId id, std::uint64_t bytes);
  // Pops the small queue's oldest object. If it had hits and `may_retain` is true, moves it to the main queue
  // and returns nullopt. Otherwise returns it as the victim.
  std::optional<Victim> try_evict_from_small_queue(EntryAccessor& entries, bool may_retain);
  std::optional<Victim> try_evict_from_main_queue(EntryAccessor& entries, bool may_retain);

  unsigned partition_count() const {
    return options_.group != nullptr ? options_.group->partition_count() : 1;
  }
  // total_bytes() and total_count() include the same queue of the other partitions.
  std::uint64_t total_bytes(const Queue& queue) const {
    return options_.group != nullptr ? options_.group->bytes(queue.kind()) : queue.bytes;
  }
  std::uint64_t total_count(const Queue& queue) const {
    return options_.group != nullptr ? options_.group->count(queue.kind()) : queue.count;
  }
  // These functions report to the group that an entry was pushed or unlinked.
  void add_to_group(Queue& queue, EntryId id, std::uint64_t bytes);
  void remove_from_group(Queue& queue, EntryId id, std::uint64_t bytes);
  void widen_sequence_gap(Queue& queue, EntryId id, std::uint32_t amount);

  void resize_eviction_history();
  void add_to_admission_bonus(double step);
  // Adjusts the admission bonus when an evicted object is requested again.
  void adapt_admission_bonus(std::uint64_t hash);
  bool should_admit_to_main(EntryId newcomer, EntryAccessor& entries) const;
  double retention_score(EntryId id, EntryAccessor& entries) const;

  Options options_;
  std::uint64_t small_target_bytes_ = 0;
  std::uint64_t main_target_bytes_ = 0;
  Queue small_;
  Queue main_{.mark = kInMain};
  PagedArray<Link, 512> links_;
  // The difference between each entry's sequence number (see FifoGroup) and that of the next older entry. It
  // saturates, which makes entries look older until later gaps have made up for it. Empty for one partition.
  PagedArray<std::uint8_t, 2048> sequence_gaps_;
  FrequencySketch sketch_;
  GhostQueue ghosts_;           // objects evicted from the small queue
  GhostQueue refused_by_main_;  // objects recently refused admission to the main queue
  GhostQueue displaced_;        // objects recently evicted from the main queue
  double admission_bonus_ = 0;
};

}  // namespace meridian
