#pragma once

#include <cstdint>
#include <functional>

#include "edge/tiers/ssd/disk.h"
#include "edge/tiers/ssd/index.h"
#include "edge/tiers/ssd/segment_format.h"
#include "edge/tiers/ssd/segment_table.h"

namespace meridian::ssd {

// Rebuilds the index from the file that an earlier process left.
//
// `threads` threads read the tables of contents of sealed segments, and scan the few segments that have none.
// The records themselves are verified later, when they are read. Segments may be read in any order: of two
// records with the same hash, the later one in the log wins, and a tombstone removes earlier ones.
//
// An intact log meets three conditions:
// - Its segments have consecutive generations (sequence numbers).
// - A segment is reused only after a full round of the log.
// - Only the newest segment may be unsealed.
// If corruption has broken them, newer records may be lost. Everything older than the loss is then dropped,
// so that no replaced or removed record reappears. Dropped or unreadable segments must be erased before
// anything else is written.
//
// Each thread calls `is_stopped` for every segment. If it returns true, recovery stops soon, and its result
// must not be used.
RecoveryResult recover_index(const DiskFile& file, const FileLayout& geometry, const Keyring& keyring,
                             RecordIndex& index, unsigned threads, const std::function<bool()>& is_stopped);

// Result of scan_segment(), which validates a segment's records one by one. `bytes` must be the whole
// segment.
struct SegmentScanResult {
  std::vector<TocEntry> entries;
  bool gaps = false;  // true if invalid bytes were found between records
};
SegmentScanResult scan_segment(const char* bytes, const SegmentHeader& head, const FileLayout& geometry);

// The footer and table of contents of a sealed segment. read_segment_trailer() returns nullopt if they are
// invalid.
struct SegmentTrailer {
  SegmentFooter foot;
  std::vector<TocEntry> entries;
};
std::optional<SegmentTrailer> read_segment_trailer(const DiskFile& file, std::uint32_t segment,
                                                   const FileLayout& geometry, const Keyring& keyring);

}  // namespace meridian::ssd
