#include "edge/tiers/adaptive_fifo.h"

#include <algorithm>
#include <cmath>

#include "lib/base/check.h"

namespace meridian {
namespace {

constexpr std::size_t kMinRemembered = 64;
// Number of ghost queue entries (two bytes each) per cached object. A longer ghost queue recognizes more
// objects that are requested again after eviction, but also more that are not worth caching.
constexpr std::size_t kGhostEntriesPerObject = 2;
// Sizes the ghost queues `refused_by_main_` and `displaced_`: one entry per this many cached objects. Hits in
// these queues tune `admission_bonus_`, and short queues let it adapt quickly.
constexpr std::size_t kObjectsPerHistoryEntry = 10;
// The admission test applies only once the main queue is at least this full.
constexpr double kNearlyFull = 0.8;

}  // namespace

void AdaptiveFifo::set_capacity(std::uint64_t bytes) {
  small_target_bytes_ = static_cast<std::uint64_t>(static_cast<double>(bytes) * options_.small_share);
  main_target_bytes_ = bytes - small_target_bytes_;
  if (options_.group != nullptr) options_.group->set_small_target_bytes(small_target_bytes_);
}

void AdaptiveFifo::insert(EntryId id, EntryAccessor& entries) {
  links_.grow_to_include(id);
  if (partition_count() > 1) sequence_gaps_.grow_to_include(id);
  resize_eviction_history();
  const std::uint64_t hash = entries.hash(id);
  sketch_.add(hash);
  adapt_admission_bonus(hash);
  bool to_main = ghosts_.test_and_remove(hash);
  if (to_main && !should_admit_to_main(id, entries)) {
    refused_by_main_.add(hash);
    to_main = false;
  }
  push(to_main ? main_ : small_, id, entries.bytes(id));
}

void AdaptiveFifo::resize_eviction_history() {
  const auto held =
      std::max(static_cast<std::size_t>(total_count(small_) + total_count(main_)), kMinRemembered);
  sketch_.reserve_objects(held / partition_count());
  ghosts_.set_limit(kGhostEntriesPerObject * held / partition_count());
  const std::size_t mistakes = std::max(held / kObjectsPerHistoryEntry, kMinRemembered) / partition_count();
  refused_by_main_.set_limit(mistakes);
  displaced_.set_limit(mistakes);
}

void AdaptiveFifo::adapt_admission_bonus(std::uint64_t hash) {
  if (refused_by_main_.test_and_remove(hash)) add_to_admission_bonus(kAdmissionBonusStep);
  if (displaced_.test_and_remove(hash)) add_to_admission_bonus(-kAdmissionBonusStep);
}

void AdaptiveFifo::add_to_admission_bonus(double step) {
  admission_bonus_ = std::clamp(admission_bonus() + step, kMinAdmissionBonus, kMaxAdmissionBonus);
  if (options_.group != nullptr) options_.group->set_admission_bonus(admission_bonus_);
}

bool AdaptiveFifo::should_admit_to_main(EntryId newcomer, EntryAccessor& entries) const {
  // Admit the object if the main queue is empty, because there is nothing to compare it with. With zero
  // capacity, the fullness check below would miss this case.
  if (main_.count == 0) return true;
  if (static_cast<double>(total_bytes(main_)) < kNearlyFull * static_cast<double>(main_target_bytes_))
    return true;
  return retention_score(newcomer, entries) + admission_bonus() > retention_score(main_.oldest, entries);
}

double AdaptiveFifo::retention_score(EntryId id, EntryAccessor& entries) const {
  const auto count = static_cast<double>(total_count(small_) + total_count(main_));
  const double mean_bytes = static_cast<double>(total_bytes(small_) + total_bytes(main_)) / count;
  const double beside_mean = static_cast<double>(entries.bytes(id)) / mean_bytes;
  return sketch_.estimate(entries.hash(id)) * std::pow(beside_mean, -options_.size_weight);
}

void AdaptiveFifo::erase(EntryId id, std::uint64_t bytes) { unlink(queue_containing(id), id, bytes); }

void AdaptiveFifo::resize(EntryId id, std::uint64_t old_bytes, std::uint64_t new_bytes) {
  Queue& queue = queue_containing(id);
  queue.bytes += new_bytes - old_bytes;
  if (options_.group != nullptr) options_.group->resize_entry(queue.kind(), old_bytes, new_bytes);
}

std::optional<EvictionPolicy::Victim> AdaptiveFifo::try_evict(FifoGroup::QueueKind queue,
                                                              EntryAccessor& entries, bool may_retain) {
  if (queue == FifoGroup::kSmall)
    return small_.count > 0 ? try_evict_from_small_queue(entries, may_retain) : std::nullopt;
  return main_.count > 0 ? try_evict_from_main_queue(entries, may_retain) : std::nullopt;
}

std::optional<EvictionPolicy::Victim> AdaptiveFifo::evict(EntryAccessor& entries) {
  for (unsigned rounds = 0; small_.count + main_.count > 0; ++rounds) {
    const bool from_small = small_.count > 0 && (small_.bytes >= small_target_bytes_ || main_.count == 0);
    const auto victim =
        try_evict(from_small ? FifoGroup::kSmall : FifoGroup::kMain, entries, rounds < kMaxRounds);
    if (victim) return victim;
  }
  return std::nullopt;
}

std::optional<EvictionPolicy::Victim> AdaptiveFifo::try_evict_from_small_queue(EntryAccessor& entries,
                                                                               bool may_retain) {
  const EntryId id = small_.oldest;
  const std::uint64_t bytes = entries.bytes(id);
  const std::uint64_t hash = entries.hash(id);
  const unsigned frequency = entries.frequency(id);
  unlink(small_, id, bytes);
  if (frequency > 0) {
    sketch_.add(hash, frequency);
    adapt_admission_bonus(hash);
  }
  if (frequency > 0 && may_retain) {
    entries.set_frequency(id, 0);
    push(main_, id, bytes);
    return std::nullopt;
  }
  ghosts_.add(hash);
  return Victim{id, frequency > 0};
}

std::optional<EvictionPolicy::Victim> AdaptiveFifo::try_evict_from_main_queue(EntryAccessor& entries,
                                                                              bool may_retain) {
  const EntryId id = main_.oldest;
  const std::uint64_t bytes = entries.bytes(id);
  const unsigned frequency = entries.frequency(id);
  unlink(main_, id, bytes);
  if (frequency == 0 || !may_retain) {
    displaced_.add(entries.hash(id));
    return Victim{id, true};
  }
  // Cache hits update only the object's own counter, not the frequency sketch. So move one hit from that
  // counter to the sketch each time the object is requeued.
  sketch_.add(entries.hash(id));
  entries.set_frequency(id, frequency - 1);
  push(main_, id, bytes);
  return std::nullopt;
}

std::size_t AdaptiveFifo::footprint_bytes() const {
  return links_.footprint_bytes() + sequence_gaps_.footprint_bytes() + sketch_.footprint_bytes() +
         ghosts_.footprint_bytes() + refused_by_main_.footprint_bytes() + displaced_.footprint_bytes();
}

void AdaptiveFifo::push(Queue& queue, EntryId id, std::uint64_t bytes) {
  links_[id] = {kNone | queue.mark, queue.newest};
  if (queue.newest != kNone) links_[queue.newest].newer = id | queue.mark;
  queue.newest = id;
  if (queue.oldest == kNone) queue.oldest = id;
  queue.bytes += bytes;
  ++queue.count;
  if (options_.group != nullptr) add_to_group(queue, id, bytes);
}

void AdaptiveFifo::unlink(Queue& queue, EntryId id, std::uint64_t bytes) {
  const EntryId newer = links_[id].newer & ~kInMain;
  const EntryId older = links_[id].older;
  if (newer != kNone) {
    links_[newer].older = older;
  } else {
    queue.newest = older;
  }
  if (older != kNone) {
    links_[older].newer = newer | queue.mark;
  } else {
    queue.oldest = newer;
  }
  CHECK(queue.bytes >= bytes && queue.count > 0);
  queue.bytes -= bytes;
  --queue.count;
  if (options_.group != nullptr) remove_from_group(queue, id, bytes);
}

void AdaptiveFifo::add_to_group(Queue& queue, EntryId id, std::uint64_t bytes) {
  const std::uint32_t sequence = options_.group->add_entry(queue.kind(), bytes);
  if (queue.count == 1) {
    queue.oldest_sequence = queue.newest_sequence = sequence;
    options_.group->set_oldest({options_.partition, queue.kind()}, sequence);
  } else if (partition_count() > 1) {
    sequence_gaps_[id] = 0;
    widen_sequence_gap(queue, id, sequence - queue.newest_sequence);
  }
}

void AdaptiveFifo::remove_from_group(Queue& queue, EntryId id, std::uint64_t bytes) {
  options_.group->remove_entry(queue.kind(), bytes);
  if (queue.count == 0) return options_.group->set_oldest({options_.partition, queue.kind()}, std::nullopt);
  if (partition_count() == 1) return;
  const EntryId newer = links_[id].newer & ~kInMain;
  if (links_[id].older == kNone) {
    queue.oldest_sequence += sequence_gaps_[newer];
    options_.group->set_oldest({options_.partition, queue.kind()}, queue.oldest_sequence);
  } else {
    queue.newest_sequence -= sequence_gaps_[id];
    if (newer != kNone) widen_sequence_gap(queue, newer, sequence_gaps_[id]);
  }
}

void AdaptiveFifo::widen_sequence_gap(Queue& queue, EntryId id, std::uint32_t amount) {
  const std::uint32_t gap = sequence_gaps_[id];
  const std::uint32_t added = std::min(amount, std::uint32_t{UINT8_MAX} - gap);
  sequence_gaps_[id] = static_cast<std::uint8_t>(gap + added);
  queue.newest_sequence += added;
}

}  // namespace meridian
