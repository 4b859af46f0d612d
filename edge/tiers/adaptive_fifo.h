#pragma once

#include "edge/tiers/eviction_policy.h"
#include "edge/tiers/frequency_sketch.h"
#include "edge/tiers/ghost_queue.h"
#include "edge/tiers/paged_array.h"

namespace meridian {

// Two queues with memories of evicted objects, after S3-FIFO (Yang et al., "FIFO queues are all you need for
// cache eviction", SOSP 2023), with a duel that adapts itself. By bytes.
//
// New objects pass a small queue; those that were asked for again in it move to the main queue, the others
// leave and are remembered as ghosts. The main queue gives each object as many further rounds as it was asked
// for, up to kMaxFrequency.
//
// An object that returns while it is remembered may enter the main queue at once. S3-FIFO always allows that.
// Here the object must be worth more than the oldest of the main queue (TinyLFU, Einziger et al., 2017),
// where worth is how often an object was seen lately, and less for large objects. That is right while
// popularity stays as it is, and wrong while it moves on: objects that were popular yesterday then keep out
// those that are popular now. So the returning object gets an advantage, which is corrected by mistakes: it
// grows each time an object that lost a duel is requested again, and shrinks each time an object that left
// the main queue is. Because equally many of both are remembered, the advantage settles where one more object
// of each kind is equally likely to be requested.
class AdaptiveFifo final : public EvictionPolicy {
 public:
  struct Options {
    double small_share = 0.03;  // of the capacity, in bytes
    // How strongly size lowers an object's worth: 0 not at all, 1 in proportion. Large objects cost other
    // objects more hits than they earn. In bench/replay, this value improves the request hit ratio everywhere
    // and hardly changes the byte hit ratio.
    double size_weight = 0.3;
  };
  explicit AdaptiveFifo(const Options& options) : options_(options) {}

  void set_capacity(std::uint64_t bytes) override;
  void insert(EntryId id, EntryAccessor& entries) override;
  void erase(EntryId id, std::uint64_t bytes) override;
  void resize(EntryId id, std::uint64_t old_bytes, std::uint64_t new_bytes) override;
  std::optional<Victim> evict(EntryAccessor& entries) override;
  std::size_t footprint_bytes() const override;

  std::uint64_t small_bytes() const { return small_.bytes; }
  std::uint64_t main_bytes() const { return main_.bytes; }
  // The amount that is added to the worth of a returning object.
  double admission_bonus() const { return admission_bonus_; }

  static constexpr double kMinAdmissionBonus = -1;
  static constexpr double kMaxAdmissionBonus = FrequencySketch::kMax + 1;
  static constexpr double kAdmissionBonusStep = 0.02;
  // The number of objects that one evict() may spare, in either queue, before it takes the next one
  // regardless: finding a victim must not hold up a worker when everything is popular.
  static constexpr unsigned kMaxRounds = 256;

 private:
  static constexpr EntryId kNone = kMaxEntries + 1;
  static constexpr std::uint32_t kInMain = 0x80000000U;
  // Towards the newer and the older neighbour in the same queue; the top bit of `newer` says which queue.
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
  };

  Queue& queue_of(EntryId id) { return (links_[id].newer & kInMain) != 0 ? main_ : small_; }
  void push(Queue& queue, EntryId id, std::uint64_t bytes);
  void unlink(Queue& queue, EntryId id, std::uint64_t bytes);
  // Moves the oldest of the small queue on: to the main queue (none is returned) or out. Without `spare` it
  // leaves however often it was asked for.
  std::optional<Victim> try_evict_small(EntryAccessor& entries, bool spare);
  std::optional<Victim> try_evict_main(EntryAccessor& entries, bool spare);

  void resize_history();
  // Corrects the advantage when an evicted object is requested again.
  void adapt_admission_bonus(std::uint64_t hash);
  bool should_admit_to_main(EntryId newcomer, EntryAccessor& entries) const;
  double retention_score(EntryId id, EntryAccessor& entries) const;

  Options options_;
  std::uint64_t small_target_bytes_ = 0;
  std::uint64_t main_target_bytes_ = 0;
  Queue small_;
  Queue main_{.mark = kInMain};
  PagedArray<Link, 512> links_;
  FrequencySketch sketch_;
  GhostQueue ghosts_;           // left the small queue
  GhostQueue refused_by_main_;  // lost a duel lately
  GhostQueue displaced_;        // left the main queue lately
  double admission_bonus_ = 0;
};

}  // namespace meridian
