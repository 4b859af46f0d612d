#include "edge/tiers/fifo_group.h"

namespace meridian {
namespace {

// An entry counts as nearly the oldest in the last 1/kNearlyOldestShare of the summed queues.
constexpr std::uint32_t kNearlyOldestShare = 16;

}  // namespace

std::uint32_t FifoGroup::add_entry(QueueKind kind, std::uint64_t bytes) {
  totals_[kind].bytes += bytes;
  return ++totals_[kind].added;
}

void FifoGroup::remove_entry(QueueKind kind, std::uint64_t bytes) {
  totals_[kind].bytes -= bytes;
  ++totals_[kind].removed;
}

void FifoGroup::resize_entry(QueueKind kind, std::uint64_t old_bytes, std::uint64_t new_bytes) {
  totals_[kind].bytes += new_bytes - old_bytes;
}

void FifoGroup::set_oldest(QueueId queue, std::optional<std::uint32_t> sequence) {
  oldest_[queue.partition].sequence_plus_one[queue.kind].store(sequence ? std::uint64_t{*sequence} + 1 : 0,
                                                               std::memory_order_release);
}

std::uint32_t FifoGroup::count(QueueKind kind) const {
  // Reading `removed` first keeps the difference from being negative.
  const std::uint32_t removed = totals_[kind].removed;
  return totals_[kind].added - removed;
}

std::uint64_t FifoGroup::oldest_age(QueueId queue) const {
  const std::uint64_t oldest = oldest_[queue.partition].sequence_plus_one[queue.kind];
  if (oldest == 0) return 0;
  const std::uint32_t added_since = totals_[queue.kind].added - static_cast<std::uint32_t>(oldest - 1);
  return std::uint64_t{added_since} + 1;
}

std::optional<FifoGroup::QueueId> FifoGroup::find_oldest(QueueKind kind, unsigned preferred) const {
  QueueId oldest{preferred, kind};
  std::uint64_t max_age = oldest_age(oldest);
  const std::uint32_t entries = count(kind);
  if (max_age > entries - entries / kNearlyOldestShare) return oldest;
  for (unsigned partition = 0; partition < partition_count(); ++partition) {
    const std::uint64_t age = oldest_age({partition, kind});
    if (age <= max_age) continue;
    max_age = age;
    oldest.partition = partition;
  }
  if (max_age == 0) return std::nullopt;
  return oldest;
}

std::optional<FifoGroup::QueueId> FifoGroup::next_queue(unsigned preferred) const {
  const bool is_small_full = bytes(kSmall) >= small_target_bytes_;
  if (const auto queue = find_oldest(is_small_full ? kSmall : kMain, preferred)) return queue;
  return find_oldest(is_small_full ? kMain : kSmall, preferred);
}

}  // namespace meridian
