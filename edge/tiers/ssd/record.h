#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "edge/tiers/object.h"
#include "edge/tiers/ssd/keyring.h"
#include "edge/tiers/ssd/place.h"

// The format of one record of the log on disk (little-endian): how a record is written and how it is
// recognised. docs/concepts/tiers.md has the table.
namespace meridian::ssd {

enum class RecordKind : std::uint8_t {
  kObject = 1,     // a whole small object: metadata, key, head, body
  kHead = 2,       // of a large one: metadata, key, head
  kChunk = 3,      // a part of a large one's body: key, bytes
  kTombstone = 4,  // removes the earlier record of its hash
};
inline constexpr std::uint64_t kUnknownLength = ~std::uint64_t{0};

// The 64 bytes at the start of a record. They are never encrypted.
struct RecordHeader {
  static constexpr std::uint32_t kMagic = 0x3152534D;
  std::uint32_t magic = kMagic;
  std::uint8_t kind = 0;
  std::uint8_t key_id = 0;  // of encryption; 0: none
  std::uint16_t key_bytes = 0;
  std::uint64_t generation = 0;     // of the segment
  std::uint64_t key_hash = 0;       // hash_of_key()
  std::uint64_t fill_id = 0;        // distinguishes this version of a key's object from all others
  std::uint64_t fill_seq = 0;       // as in ObjectMeta
  std::uint64_t length = 0;         // of the object's whole body
  std::uint32_t head_or_chunk = 0;  // bytes of the head, or which chunk
  std::uint32_t body_bytes = 0;     // in this record
  std::uint64_t checksum = 0;       // of the whole record, its position in the file, and the file's identity

  RecordKind record_kind() const { return static_cast<RecordKind>(kind); }
  bool has_meta() const { return record_kind() == RecordKind::kObject || record_kind() == RecordKind::kHead; }
  std::uint64_t head_bytes() const { return has_meta() ? head_or_chunk : 0; }
  // The size after the header, without the padding to a whole unit.
  std::uint64_t payload_bytes() const;
  std::uint64_t total_bytes() const { return round_up(sizeof(RecordHeader) + payload_bytes(), kUnit); }
};
static_assert(sizeof(RecordHeader) == 64);

// The hash under which the index finds a chunk. The hash includes the fill, so that the old version of a body
// can still be read while a new one is being stored.
std::uint64_t hash_of_chunk(std::uint64_t key_hash, std::uint64_t fill_id, std::uint32_t chunk);
std::uint64_t index_hash_of(const RecordHeader& header);
RecordLocation::Kind to_index_kind(RecordKind kind);

// The position of a record. A record is valid only there.
struct RecordAddress {
  std::uint64_t identity = 0;    // of the file
  std::uint64_t generation = 0;  // of the segment, as SegmentHead has it
  std::uint64_t salt = 0;        // this too
  std::uint64_t offset = 0;      // in the file
};

// The content of a record. write_record() sets generation, key_bytes and checksum of the header.
struct RecordSource {
  RecordHeader header;
  const ObjectMeta* meta = nullptr;  // of kObject and kHead
  std::string_view key;
  std::string_view head;
  std::span<const SharedBytes> body;
};
// Writes header.total_bytes() to `to`, including padding. Returns false if encryption failed.
[[nodiscard]] bool write_record(const RecordSource& source, const RecordAddress& spot, const Keyring& keyring,
                                char* to);

struct RecordView {
  RecordHeader header;
  ObjectMeta meta;
  std::string_view key;
  std::string_view head;
  std::string_view body;
};
// Reads the record at `bytes`. Returns nothing if it is not exactly what was written for that position.
// Decrypts in place.
std::optional<RecordView> decode_record(char* bytes, std::uint64_t available, const RecordAddress& spot,
                                        const Keyring& keyring);
// The same without decrypting: only the header can be used.
std::optional<RecordHeader> check_record(const char* bytes, std::uint64_t available,
                                         const RecordAddress& spot);

}  // namespace meridian::ssd
