#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "edge/tiers/ssd/segment_format.h"

namespace meridian::ssd {

// A segment that recovery found without a valid trailer, with the entries rebuilt by scanning its records.
struct UnsealedSegment {
  SegmentHeader head;
  std::vector<TocEntry> entries;
};
struct RecoveryResult {
  std::vector<std::uint64_t> generations;  // generation of each segment; 0 if the segment is free
  std::vector<std::uint64_t> salts;        // salt of each segment in use
  std::vector<UnsealedSegment> unsealed;
  std::uint64_t next_generation = 1;
  std::uint64_t distrusted = 0;  // number of segments dropped because of corruption

  // Free segments that must be erased on disk, because they were untrustworthy or unreadable.
  std::vector<std::uint32_t> to_erase;
};

// Tracks each segment's generation and write progress, and the order in which segments are written and
// reclaimed. Any thread may read a segment's generation and progress; everything else requires the log's
// lock.
class SegmentTable {
 public:
  SegmentTable(const FileLayout& geometry, const RecoveryResult& recovered);

  // Returns the generation of the segment's records, or 0 if it is free. Records of another generation are
  // invalid.
  std::uint64_t generation(std::uint32_t segment) const {
    return table_[segment].generation.load(std::memory_order_acquire);
  }
  // Returns the segment's salt. The segment may be reused at any time. For a consistent pair, read
  // generation(), then the salt, and then check that generation() is unchanged.
  std::uint64_t salt(std::uint32_t segment) const {
    return table_[segment].salt.load(std::memory_order_acquire);
  }
  // Returns true if the data at this offset is on disk; false if it is still in the log's write buffers.
  bool is_written_to_disk(std::uint32_t segment, std::uint64_t offset_in_segment) const {
    return offset_in_segment < table_[segment].written.load(std::memory_order_acquire);
  }
  // Returns the lowest ObjectMeta::fill_seq (last purge applied before the fetch) of all stored objects.
  // Returns 0, meaning unknown, while segments from an earlier process remain. Returns UINT64_MAX if there
  // are no objects.
  std::uint64_t min_object_purge_seq() const;
  void update_min_object_purge_seq(std::uint32_t segment, std::uint64_t seq) {
    std::atomic<std::uint64_t>& lowest = table_[segment].min_seq;
    if (seq < lowest.load(std::memory_order_relaxed)) lowest.store(seq, std::memory_order_release);
  }
  void set_written_bytes(std::uint32_t segment, std::uint64_t bytes) {
    table_[segment].written.store(bytes, std::memory_order_release);
  }

  // The following functions require the log's lock.
  std::size_t free_count() const { return free_.size(); }
  std::size_t sealed_count() const { return sealed_.size(); }
  // Opens the segment that has been free for the longest time, with a new generation and salt.
  std::optional<SegmentHeader> open_free_segment();
  void seal(std::uint32_t segment) { sealed_.push_back(segment); }
  // Removes the oldest sealed segment from the queue. The caller hands it back with mark_free() or
  // requeue_sealed().
  std::optional<std::uint32_t> pop_oldest_sealed();
  void mark_free(std::uint32_t segment);
  // Requeues a segment that could not be freed.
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
