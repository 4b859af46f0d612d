#include "edge/tiers/ssd/segment_format.h"

#include <algorithm>
#include <cstring>
#include <type_traits>

#include "lib/base/hash.h"

namespace meridian::ssd {
namespace {

// "SMRFILE" and the version of the format. A file of another version is formatted again.
constexpr std::uint64_t kFileMagic = 0x33454C4946524D53;
constexpr std::uint64_t kHeadMagic = 0x31444145485347;
constexpr std::uint64_t kFootMagic = 0x31544F4F465347;
constexpr std::uint64_t kErasedMagic = 0x31454E4F474753;
constexpr std::uint64_t kProgressMagic = 0x31474F52505347;

// Layout of a metadata page: a magic number, the content, and a checksum of both, seeded with the file's
// identity.
template <class T>
struct MetadataPage {
  static_assert(std::is_trivially_copyable_v<T> && std::has_unique_object_representations_v<T>);
  std::uint64_t magic;
  T content;
  std::uint64_t checksum;
};

template <class T>
std::uint64_t checksum_of(const MetadataPage<T>& metadata, std::uint64_t seed) {
  return hash_bytes({reinterpret_cast<const char*>(&metadata), offsetof(MetadataPage<T>, checksum)}, seed);
}

template <class T>
void write_metadata_page(std::uint64_t magic, const T& content, std::uint64_t seed, char* page) {
  MetadataPage<T> metadata{magic, content, 0};
  static_assert(sizeof metadata <= kPageBytes);
  metadata.checksum = checksum_of(metadata, seed);
  std::memset(page, 0, kPageBytes);
  std::memcpy(page, &metadata, sizeof metadata);
}

template <class T>
std::optional<T> read_metadata_page(std::uint64_t magic, std::string_view page, std::uint64_t seed) {
  MetadataPage<T> metadata;
  if (page.size() < sizeof metadata) return std::nullopt;
  std::memcpy(&metadata, page.data(), sizeof metadata);
  if (metadata.magic != magic || metadata.checksum != checksum_of(metadata, seed)) return std::nullopt;
  return metadata.content;
}

struct GeometryOnDisk {
  std::uint64_t identity, segment_bytes, chunk_bytes, segment_count;
};
struct HeadOnDisk {
  std::uint64_t generation, segment, salt;
};

struct ErasedMarkerOnDisk {
  std::uint64_t generation, segment, distrusted;
};

std::uint64_t seed_of(std::uint64_t identity, const SegmentHeader& head) {
  return identity ^ head.generation * 31 ^ head.salt;
}

std::string_view bound_to(const SegmentHeader& head) {
  return {reinterpret_cast<const char*>(&head.generation), sizeof head.generation};
}

bool lies_inside(const TocEntry& entry, const FileLayout& geometry) {
  const auto kind = static_cast<std::uint8_t>(entry.kind());
  return kind >= static_cast<std::uint8_t>(RecordKind::kObject) &&
         kind <= static_cast<std::uint8_t>(RecordKind::kTombstone) && entry.offset() >= kPageBytes &&
         entry.bytes() >= sizeof(RecordHeader) &&
         entry.bytes() <= (PageSizeClass::kMaxPages - 1) * kPageBytes &&
         entry.offset() + entry.bytes() <= geometry.segment_bytes - kPageBytes;
}

}  // namespace

void write_file_layout(const FileLayout& geometry, char* page) {
  write_metadata_page(
      kFileMagic,
      GeometryOnDisk{geometry.identity, geometry.segment_bytes, geometry.chunk_bytes, geometry.segment_count},
      0, page);
}

std::optional<FileLayout> read_file_layout(std::string_view page) {
  const auto found = read_metadata_page<GeometryOnDisk>(kFileMagic, page, 0);
  if (!found) return std::nullopt;
  return FileLayout{found->identity, found->segment_bytes, found->chunk_bytes,
                    static_cast<std::uint32_t>(found->segment_count)};
}

void write_segment_header(const SegmentHeader& head, std::uint64_t identity, char* page) {
  write_metadata_page(kHeadMagic, HeadOnDisk{head.generation, head.segment, head.salt}, identity, page);
}

std::optional<SegmentHeader> read_segment_header(std::string_view page, std::uint64_t identity) {
  const auto found = read_metadata_page<HeadOnDisk>(kHeadMagic, page, identity);
  if (!found) return std::nullopt;
  return SegmentHeader{found->generation, static_cast<std::uint32_t>(found->segment), found->salt};
}

void write_erased_marker(const ErasedSegmentMarker& marker, std::uint64_t identity, char* page) {
  write_metadata_page(kErasedMagic,
                      ErasedMarkerOnDisk{marker.generation, marker.segment, marker.distrusted ? 1U : 0U},
                      identity, page);
}

std::optional<ErasedSegmentMarker> read_erased_marker(std::string_view page, std::uint64_t identity) {
  const auto found = read_metadata_page<ErasedMarkerOnDisk>(kErasedMagic, page, identity);
  if (!found) return std::nullopt;
  return ErasedSegmentMarker{found->generation, static_cast<std::uint32_t>(found->segment),
                             found->distrusted != 0};
}

void write_last_sealed_generation(std::uint64_t generation, std::uint64_t identity, char* page) {
  write_metadata_page(kProgressMagic, generation, identity, page);
}

std::optional<std::uint64_t> read_last_sealed_generation(std::string_view page, std::uint64_t identity) {
  return read_metadata_page<std::uint64_t>(kProgressMagic, page, identity);
}

std::string make_segment_trailer(const SegmentHeader& head, std::span<const TocEntry> entries,
                                 std::uint64_t identity, const Keyring& keyring, std::uint8_t key_id) {
  const std::uint64_t toc_bytes = SegmentFooter::toc_bytes(entries.size());
  std::string end(toc_bytes + kPageBytes, '\0');
  char* toc = end.data() + (toc_bytes - entries.size_bytes());
  if (!entries.empty()) std::memcpy(toc, entries.data(), entries.size_bytes());
  SegmentFooter foot;
  foot.generation = head.generation;
  foot.segment = head.segment;
  foot.salt = head.salt;
  foot.entries = static_cast<std::uint32_t>(entries.size());
  foot.key_id = key_id;
  if (key_id != 0) {
    fill_random(foot.nonce.data(), foot.nonce.size());
    const Aes256Gcm cipher = keyring.segment_cipher(key_id, identity, head.generation, head.salt);
    if (!cipher.encrypt(foot.nonce, bound_to(head), toc, entries.size_bytes(),
                        reinterpret_cast<char*>(foot.tag.data()))) {
      return {};
    }
  }
  foot.entries_checksum = hash_bytes({toc, entries.size_bytes()}, seed_of(identity, head));
  write_metadata_page(kFootMagic, foot, identity, end.data() + toc_bytes);
  return end;
}

std::optional<SegmentFooter> read_segment_footer(std::string_view page, std::uint64_t identity) {
  return read_metadata_page<SegmentFooter>(kFootMagic, page, identity);
}

std::optional<std::vector<TocEntry>> parse_table_of_contents(const SegmentFooter& foot, std::span<char> bytes,
                                                             const FileLayout& geometry,
                                                             const Keyring& keyring) {
  const std::uint64_t size = foot.entries * sizeof(TocEntry);
  if (bytes.size() < size || foot.key_id > 255) return std::nullopt;
  const auto key_id = static_cast<std::uint8_t>(foot.key_id);
  if (!keyring.has_key_id(key_id)) return std::nullopt;
  char* toc = bytes.data() + (bytes.size() - size);
  const SegmentHeader head{foot.generation, foot.segment, foot.salt};
  if (hash_bytes({toc, size}, seed_of(geometry.identity, head)) != foot.entries_checksum) {
    return std::nullopt;
  }
  if (key_id != 0) {
    const Aes256Gcm cipher = keyring.segment_cipher(key_id, geometry.identity, head.generation, head.salt);
    if (!cipher.decrypt(foot.nonce, bound_to(head), toc, size,
                        reinterpret_cast<const char*>(foot.tag.data()))) {
      return std::nullopt;
    }
  }
  std::vector<TocEntry> entries(foot.entries);
  if (size != 0) std::memcpy(entries.data(), toc, size);
  const bool sound = std::all_of(entries.begin(), entries.end(),
                                 [&](const TocEntry& entry) { return lies_inside(entry, geometry); });
  if (!sound) return std::nullopt;
  return entries;
}

}  // namespace meridian::ssd
