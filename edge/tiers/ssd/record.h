#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "edge/tiers/object.h"
#include "edge/tiers/ssd/keyring.h"
#include "edge/tiers/ssd/record_location.h"

// The format of one record of the log on disk (little-endian): how a record is written and how it is
// recognised. docs/internals/ssd-format.md has the table.
namespace meridian::ssd {

enum class RecordKind : std::uint8_t {
  kObject = 1,     // a whole small object: metadata, key, head, body
  kHead = 2,       // the head of a large object: metadata, key, response head
  kChunk = 3,      // one chunk of a large object's body: key, bytes
  kTombstone = 4,  // deletes the earlier record with the same hash
};
inline constexpr std::uint64_t kUnknownLength = ~std::uint64_t{0};

// The 64 bytes at the start of a record. They are never encrypted.
struct RecordHeader {
  static constexpr std::uint32_t kMagic = 0x3152534D;
  std::uint32_t magic = kMagic;
  std::uint8_t kind = 0;
  std::uint8_t key_id = 0;  // encryption key id; 0 if not encrypted
  std::uint16_t key_bytes = 0;
  std::uint64_t generation = 0;     // generation of the containing segment
  std::uint64_t key_hash = 0;       // hash_of_key() of the cache key
  std::uint64_t fill_id = 0;        // identifies one version of the object; differs for each fetch
  std::uint64_t fill_seq = 0;       // copy of ObjectMeta::fill_seq
  std::uint64_t length = 0;         // size of the object's whole body
  std::uint32_t head_or_chunk = 0;  // response head size, or the chunk number for kChunk
  std::uint32_t body_bytes = 0;     // body bytes in this record
  std::uint64_t checksum = 0;       // checksum of the whole record, its file offset and the file's id

  RecordKind record_kind() const { return static_cast<RecordKind>(kind); }
  bool has_meta() const { return record_kind() == RecordKind::kObject || record_kind() == RecordKind::kHead; }
  std::uint64_t head_bytes() const { return has_meta() ? head_or_chunk : 0; }
  // Returns the size of the data after the header, excluding alignment padding.
  std::uint64_t payload_bytes() const;
  std::uint64_t total_bytes() const {
    return round_up(sizeof(RecordHeader) + payload_bytes(), kRecordAlignment);
  }
};
static_assert(sizeof(RecordHeader) == 64);

// Returns the hash under which a body chunk is indexed. The hash includes the fill id, so that the old
// version of a body stays readable while a new version is stored.
std::uint64_t chunk_index_hash(std::uint64_t key_hash, std::uint64_t fill_id, std::uint32_t chunk);
std::uint64_t record_index_hash(const RecordHeader& header);
RecordLocation::Kind to_record_location_kind(RecordKind kind);

// The full address of a record. Its checksum is valid only at this address.
struct RecordAddress {
  std::uint64_t identity = 0;    // random id of the cache file
  std::uint64_t generation = 0;  // the segment's generation, from SegmentHeader
  std::uint64_t salt = 0;        // the segment's salt, from SegmentHeader
  std::uint64_t offset = 0;      // byte offset in the file
};

// The content of a record. write_record() sets generation, key_bytes and checksum of the header.
struct RecordToWrite {
  RecordHeader header;
  const ObjectMeta* meta = nullptr;  // object metadata; set only for kObject and kHead records
  std::string_view key;
  std::string_view head;
  std::span<const SharedBytes> body;
};
// Serializes a record into `to`, which must hold header.total_bytes() bytes. Returns false if encryption
// failed.
[[nodiscard]] bool write_record(const RecordToWrite& source, const RecordAddress& address,
                                const Keyring& keyring, char* to);

struct RecordView {
  RecordHeader header;
  ObjectMeta meta;
  std::string_view key;
  std::string_view head;
  std::string_view body;
};
// Validates the record at `bytes` and decrypts it in place. Returns nullopt if it is not exactly what was
// written at that address.
std::optional<RecordView> decode_record(char* bytes, std::uint64_t available, const RecordAddress& address,
                                        const Keyring& keyring);
// Validates a record like decode_record() without decrypting it, and returns only the header.
std::optional<RecordHeader> validate_record(const char* bytes, std::uint64_t available,
                                            const RecordAddress& address);

}  // namespace meridian::ssd
