#include "edge/tiers/ssd/segment_table.h"

#include <algorithm>

#include "lib/base/aead.h"

namespace meridian::ssd {

SegmentTable::SegmentTable(const FileLayout& geometry, const RecoveryResult& recovered)
    : geometry_(geometry),
      table_(std::make_unique<Entry[]>(geometry.segment_count)),
      next_generation_(recovered.next_generation) {
  for (std::uint32_t i = 0; i < geometry.segment_count; ++i) {
    table_[i].generation.store(recovered.generations[i], std::memory_order_relaxed);
    table_[i].salt.store(recovered.salts[i], std::memory_order_relaxed);
    table_[i].written.store(geometry.segment_bytes, std::memory_order_relaxed);
    (recovered.generations[i] == 0 ? free_ : sealed_).push_back(i);
  }
  std::sort(sealed_.begin(), sealed_.end(),
            [&](std::uint32_t a, std::uint32_t b) { return generation(a) < generation(b); });
}

std::optional<SegmentHeader> SegmentTable::open_free_segment() {
  if (free_.empty()) return std::nullopt;
  const std::uint32_t segment = free_.front();
  free_.pop_front();
  const SegmentHeader head{next_generation_++, segment, random_u64()};
  set_written_bytes(segment, 0);
  table_[segment].min_seq.store(UINT64_MAX, std::memory_order_release);
  // Store the salt first, so that a reader that sees the new generation also sees the new salt. A reader
  // cannot pair the new salt with the old generation, because mark_free() has already reset that to 0.
  table_[segment].salt.store(head.salt, std::memory_order_release);
  table_[segment].generation.store(head.generation, std::memory_order_release);
  return head;
}

std::optional<std::uint32_t> SegmentTable::pop_oldest_sealed() {
  if (sealed_.empty()) return std::nullopt;
  const std::uint32_t segment = sealed_.front();
  sealed_.pop_front();
  return segment;
}

void SegmentTable::mark_free(std::uint32_t segment) {
  table_[segment].generation.store(0, std::memory_order_release);
  free_.push_back(segment);
}

std::uint64_t SegmentTable::min_object_purge_seq() const {
  std::uint64_t lowest = UINT64_MAX;
  for (std::uint32_t i = 0; i < geometry_.segment_count; ++i) {
    if (generation(i) != 0) lowest = std::min(lowest, table_[i].min_seq.load(std::memory_order_acquire));
  }
  return lowest;
}

std::uint64_t SegmentTable::used_bytes() const {
  return FileLayout::kFirstSegment + (geometry_.segment_count - free_.size()) * geometry_.segment_bytes;
}

}  // namespace meridian::ssd
