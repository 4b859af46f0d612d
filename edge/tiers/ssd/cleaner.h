#pragma once

#include <functional>
#include <memory>
#include <thread>
#include <unordered_map>
#include <vector>

#include "edge/tiers/object.h"
#include "edge/tiers/ssd/log.h"

namespace meridian::ssd {

// Decides which records are kept when their segment is freed. Called on one thread.
class ReinsertionPolicy {
 public:
  virtual ~ReinsertionPolicy() = default;
  // `uses`: how often the record was requested since it was written, up to Place::kMostFrequency. `share`:
  // the share of the segment that is already being kept. `scarcity`: 0 when the write budget is full, 1 when
  // it is used up.
  virtual bool should_reinsert(unsigned uses, std::uint64_t bytes, double share, double scarcity) = 0;
};

// Keeps records that were used. Requires more uses when writes are scarce, or when much of the segment is
// already kept.
class HitCountReinsertion final : public ReinsertionPolicy {
 public:
  bool should_reinsert(unsigned uses, std::uint64_t bytes, double share, double scarcity) override;
};

// Frees the oldest segments, so that some are always free: writes the records again that the policy keeps,
// lets the log blank the segment on disk, and then removes its other records from the index. Because of this
// order, a record that has left the index can never return after a restart. Has its own thread.
class SegmentCleaner {
 public:
  struct Options {
    ReinsertionPolicy& policy;
    std::function<bool(std::string_view key, const ObjectMeta& meta, std::string_view head)>
        is_dead;                                      // may be empty
    std::function<double()> scarcity;                 // 0..1
    std::function<void(std::uint64_t bytes)> charge;  // bytes that were written again
  };
  SegmentCleaner(const TierContext& shared, SegmentLog& log, Options options);
  // Stops after the segment that is being cleaned.
  ~SegmentCleaner();
  SegmentCleaner(const SegmentCleaner&) = delete;
  SegmentCleaner& operator=(const SegmentCleaner&) = delete;

 private:
  void run();
  void evacuate_segment(std::uint32_t segment);
  void unindex_and_free(std::uint32_t segment);
  // Returns true if the record was written again.
  bool reinsert(const RecordLocation& place, std::uint64_t hash);
  bool rewrite_record(const RecordView& view, std::uint64_t from);

  const TierContext& shared_;
  SegmentLog& log_;
  const Options options_;
  const std::shared_ptr<BufferPool> pool_;
  // The records of segments that are being freed; segments without a table of contents are missing.
  std::unordered_map<std::uint32_t, std::vector<TocEntry>> entries_;
  std::thread thread_;
};

}  // namespace meridian::ssd
