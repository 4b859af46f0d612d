#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "edge/tiers/ssd/keyring.h"
#include "edge/tiers/ssd/record.h"
#include "edge/tiers/ssd/record_location.h"

// On-disk format of the SSD cache file's metadata: the file header, segment headers, and each segment's table
// of contents and footer. See docs/internals/ssd-format.md.
namespace meridian::ssd {

// The layout of the cache file. Two copies are stored in its first two pages.
struct FileLayout {
  static constexpr std::uint64_t kFirstSegment = 64 * 1024;
  // Random file id, which invalidates records of an earlier cache in the same file.
  std::uint64_t identity = 0;
  std::uint64_t segment_bytes = 0;
  std::uint64_t chunk_bytes = 0;
  std::uint32_t segment_count = 0;

  std::uint64_t segment_offset(std::uint32_t segment) const {
    return kFirstSegment + segment * segment_bytes;
  }
  std::uint32_t segment_at_offset(std::uint64_t offset) const {
    return static_cast<std::uint32_t>((offset - kFirstSegment) / segment_bytes);
  }
  std::uint64_t file_bytes() const { return segment_offset(segment_count); }
};
void write_file_layout(const FileLayout& geometry, char* page);
std::optional<FileLayout> read_file_layout(std::string_view page);

// The first page of a segment. The segment's first record follows.
struct SegmentHeader {
  std::uint64_t generation = 0;  // sequence number of the segment in write order
  std::uint32_t segment = 0;
  // Random value chosen each time the segment is opened; records with another salt are invalid. The
  // generation alone is not enough: after a crash that loses the header, the next process may reuse both the
  // segment and its generation.
  std::uint64_t salt = 0;
};
void write_segment_header(const SegmentHeader& head, std::uint64_t identity, char* page);
std::optional<SegmentHeader> read_segment_header(std::string_view page, std::uint64_t identity);

// Tombstone for a whole segment. To erase a segment, the log writes this marker to its first page and zeroes
// its last page. Most evicted records have no tombstone of their own, so this keeps them from reappearing
// after a restart.
struct ErasedSegmentMarker {
  // Sequence number of the segment's erased content (SegmentHeader::generation). Older content is erased too.
  std::uint64_t generation = 0;
  std::uint32_t segment = 0;
  // True if recovery dropped the segment because of corruption. In that case `generation` holds the newest
  // generation in the whole file, instead of the segment's own.
  bool distrusted = false;
};
void write_erased_marker(const ErasedSegmentMarker& marker, std::uint64_t identity, char* page);
std::optional<ErasedSegmentMarker> read_erased_marker(std::string_view page, std::uint64_t identity);

// Serializes the generation of the newest sealed segment into `page`. Even generations are written to the
// file's third page, and odd ones to its fourth. Recovery uses them to detect that the newest segment was
// lost.
void write_last_sealed_generation(std::uint64_t generation, std::uint64_t identity, char* page);
std::optional<std::uint64_t> read_last_sealed_generation(std::string_view page, std::uint64_t identity);
constexpr std::uint64_t sealed_generation_page_offset(std::uint64_t generation) {
  return (2 + generation % 2) * kPageBytes;
}

// The entry of one record in the table of contents.
struct TocEntry {
  std::uint64_t index_hash = 0;
  std::uint32_t offset_units = 0;  // offset within the segment, in multiples of kRecordAlignment
  std::uint32_t units_and_kind = 0;

  TocEntry() = default;
  TocEntry(std::uint64_t hash, std::uint64_t offset, std::uint64_t bytes, RecordKind kind)
      : index_hash(hash),
        offset_units(static_cast<std::uint32_t>(offset / kRecordAlignment)),
        units_and_kind(static_cast<std::uint32_t>(bytes / kRecordAlignment) << 3U |
                       static_cast<std::uint8_t>(kind)) {}
  std::uint64_t offset() const { return std::uint64_t{offset_units} * kRecordAlignment; }
  std::uint64_t bytes() const { return std::uint64_t{units_and_kind >> 3U} * kRecordAlignment; }
  RecordKind kind() const { return static_cast<RecordKind>(units_and_kind & 7U); }
};
static_assert(sizeof(TocEntry) == 16);

// The footer in a segment's last page. The table of contents immediately precedes it.
struct SegmentFooter {
  std::uint64_t generation = 0;
  std::uint32_t segment = 0;
  std::uint32_t entries = 0;
  std::uint32_t key_id = 0;
  std::uint32_t reserved = 0;
  Aes256Gcm::Nonce nonce{};  // random nonce for encrypting the table of contents
  std::array<unsigned char, Aes256Gcm::kTagBytes> tag{};
  std::uint32_t padding = 0;
  std::uint64_t salt = 0;
  std::uint64_t entries_checksum = 0;

  // Returns the size in bytes of a table of contents with this many entries, rounded up to whole pages.
  static constexpr std::uint64_t toc_bytes(std::uint64_t entries) {
    return round_up(entries * sizeof(TocEntry), kPageBytes);
  }
};
// Serializes a segment's trailer: the table of contents, padded in front to whole pages, and the footer.
// Returns an empty string if encryption fails.
std::string make_segment_trailer(const SegmentHeader& head, std::span<const TocEntry> entries,
                                 std::uint64_t identity, const Keyring& keyring, std::uint8_t key_id);
std::optional<SegmentFooter> read_segment_footer(std::string_view page, std::uint64_t identity);
// Parses a table of contents. `bytes` are the toc_bytes() before the footer page and are decrypted in place.
// Every returned entry lies inside the segment.
std::optional<std::vector<TocEntry>> parse_table_of_contents(const SegmentFooter& foot, std::span<char> bytes,
                                                             const FileLayout& geometry,
                                                             const Keyring& keyring);

}  // namespace meridian::ssd
