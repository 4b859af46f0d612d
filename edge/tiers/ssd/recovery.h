#pragma once

#include <cstdint>
#include <functional>

#include "edge/tiers/ssd/disk.h"
#include "edge/tiers/ssd/index.h"
#include "edge/tiers/ssd/segment_format.h"
#include "edge/tiers/ssd/segments.h"

namespace meridian::ssd {

// Reads the records that an earlier process has left in the file, and adds them to the index: from the tables
// of contents of ended segments, which `threads` threads read, and by scanning the few that have none.
// Segments may be read in any order: of two records with the same hash the later one in the log counts, and a
// tombstone removes earlier ones. Records themselves are verified when they are read.
//
// Generations follow one another without a gap, each segment's a whole round after its last one, and only the
// newest may lack its end. If damage has broken this sequence, newer records may be lost. Then everything
// older than the loss is dropped, so that no replaced or removed record returns. Segments that were dropped
// or could not be read must be blanked before anything else is written.
//
// `is_stopped` is called by every thread for every segment. If it returns true, recovery stops soon, and its
// result must not be used.
RecoveryResult recover_index(const DiskFile& file, const FileLayout& geometry, const Keyring& keyring,
                             RecordIndex& index, unsigned threads, const std::function<bool()>& is_stopped);

// Finds the valid records of one segment one by one. `bytes` is the whole segment.
struct SegmentScanResult {
  std::vector<TocEntry> entries;
  bool gaps = false;  // there were invalid bytes between records
};
SegmentScanResult scan_segment(const char* bytes, const SegmentHead& head, const FileLayout& geometry);

// The table of contents of a segment; empty if there is no valid one.
struct SegmentTrailer {
  SegmentFooter foot;
  std::vector<TocEntry> entries;
};
std::optional<SegmentTrailer> read_segment_trailer(const DiskFile& file, std::uint32_t segment,
                                                   const FileLayout& geometry, const Keyring& keyring);

}  // namespace meridian::ssd
