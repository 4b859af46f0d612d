#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "edge/tiers/ssd/segment_format.h"

namespace meridian::ssd {

// An unfinished segment that recovery has found.
struct UnsealedSegment {
  SegmentHead head;
  std::vector<TocEntry> entries;
};
struct RecoveryResult {
  std::vector<std::uint64_t> generations;  // of each segment; 0: free
  std::vector<std::uint64_t> salts;        // of each that is not free
  std::vector<UnsealedSegment> unsealed;
  std::uint64_t next_generation = 1;
  std::uint64_t distrusted = 0;  // segments that were dropped
  // Free segments that must be blanked: those that damage made doubtful, and those that could not be read.
  std::vector<std::uint32_t> to_erase;
};

// Which generation each segment holds, how far it is written, and in which order segments are written and
// given up. Any thread may read the two numbers of each segment; everything else requires the lock of the
// log.
class SegmentTable {
 public:
  SegmentTable(const FileLayout& geometry, const RecoveryResult& recovered);

  // The generation of the segment's records; 0: there are none. Records of another generation are not valid.
  std::uint64_t generation(std::uint32_t segment) const {
    return table_[segment].generation.load(std::memory_order_acquire);
  }
  // The salt of the generation, if generation() is still the same afterwards; otherwise that of a later one.
  std::uint64_t salt(std::uint32_t segment) const {
    return table_[segment].salt.load(std::memory_order_acquire);
  }
  // Whether the segment's disk, rather than the log's memory, has the bytes before `offset_in_segment`.
  bool is_written(std::uint32_t segment, std::uint64_t offset_in_segment) const {
    return offset_in_segment < table_[segment].written.load(std::memory_order_acquire);
  }
  // The smallest fill_seq of the objects in all segments; 0 if an earlier process left segments whose records
  // have not been read. UINT64_MAX: there are no objects.
  std::uint64_t min_fill_seq() const;
  void record_fill_seq(std::uint32_t segment, std::uint64_t seq) {
    std::atomic<std::uint64_t>& least = table_[segment].min_seq;
    if (seq < least.load(std::memory_order_relaxed)) least.store(seq, std::memory_order_release);
  }
  void set_written(std::uint32_t segment, std::uint64_t bytes) {
    table_[segment].written.store(bytes, std::memory_order_release);
  }

  // --- under the lock of the log ---
  std::size_t free_count() const { return free_.size(); }
  std::size_t sealed_count() const { return sealed_.size(); }
  // Opens the segment that has been free for the longest time, with a new generation and salt.
  std::optional<SegmentHead> open();
  void seal(std::uint32_t segment) { sealed_.push_back(segment); }
  // Takes the oldest segment. The caller returns it when it is free.
  std::optional<std::uint32_t> pop_oldest_sealed();
  void mark_free(std::uint32_t segment);
  // Returns a segment that could not be freed.
  void requeue_sealed(std::uint32_t segment) { sealed_.push_front(segment); }
  std::uint64_t used_bytes() const;

 private:
  struct Entry {
    std::atomic<std::uint64_t> generation{0};
    std::atomic<std::uint64_t> salt{0};
    std::atomic<std::uint64_t> written{0};
    std::atomic<std::uint64_t> min_seq{0};
  };
  const FileLayout& geometry_;
  const std::unique_ptr<Entry[]> table_;
  std::deque<std::uint32_t> free_;
  std::deque<std::uint32_t> sealed_;
  std::uint64_t next_generation_;
};

}  // namespace meridian::ssd
