#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

namespace meridian {

// Makes the AdaptiveFifo policies of several partitions evict like one policy. No partition has a capacity of
// its own: the group sums their queues, and finds the partition with the oldest entry. For that, each entry
// draws a sequence number when it enters a queue.
//
// Thread-safe and lock-free. Concurrent changes can make a result slightly out of date, which affects only
// the order of evictions.
class FifoGroup {
 public:
  enum QueueKind : std::uint8_t { kSmall, kMain };
  struct QueueId {
    unsigned partition;
    QueueKind kind;
  };

  explicit FifoGroup(unsigned partitions) : oldest_(partitions) {}
  unsigned partition_count() const { return static_cast<unsigned>(oldest_.size()); }

  // Counts a new entry and returns its sequence number, which may wrap around.
  std::uint32_t add_entry(QueueKind kind, std::uint64_t bytes);
  void remove_entry(QueueKind kind, std::uint64_t bytes);
  void resize_entry(QueueKind kind, std::uint64_t old_bytes, std::uint64_t new_bytes);
  // Publishes the sequence number of a queue's oldest entry, or nullopt if the queue is empty.
  void set_oldest(QueueId queue, std::optional<std::uint32_t> sequence);
  void set_small_target_bytes(std::uint64_t bytes) { small_target_bytes_ = bytes; }

  // Returns the queue to evict from, or nullopt if all are empty. The `preferred` partition is chosen if its
  // entry is nearly the oldest, so that concurrent evictions do not all wait for one partition.
  std::optional<QueueId> next_queue(unsigned preferred) const;
  std::uint64_t bytes(QueueKind kind) const { return totals_[kind].bytes; }
  std::uint32_t count(QueueKind kind) const;

  // The partitions share AdaptiveFifo's admission bonus, so that it adapts as fast as that of one policy.
  double admission_bonus() const { return admission_bonus_.load(std::memory_order_relaxed); }
  void set_admission_bonus(double bonus) { admission_bonus_.store(bonus, std::memory_order_relaxed); }

 private:
  struct Totals {
    std::atomic<std::uint64_t> bytes{0};
    std::atomic<std::uint32_t> added{0};
    std::atomic<std::uint32_t> removed{0};
  };
  struct alignas(64) OldestEntries {
    std::array<std::atomic<std::uint64_t>, 2> sequence_plus_one{};  // 0 marks an empty queue
  };

  // Returns the number of entries added since the queue's oldest one, plus one. Returns 0 if it is empty.
  std::uint64_t oldest_age(QueueId queue) const;
  std::optional<QueueId> find_oldest(QueueKind kind, unsigned preferred) const;

  alignas(64) std::array<Totals, 2> totals_;
  std::atomic<double> admission_bonus_{0};
  alignas(64) std::atomic<std::uint64_t> small_target_bytes_{0};
  std::vector<OldestEntries> oldest_;
};

}  // namespace meridian
