#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "edge/tiers/object.h"
#include "edge/tiers/ssd/record.h"

namespace meridian {

// Describes an SSD object whose body is stored as separate chunks: its key, metadata, head and length. Any
// chunk may be missing, because it was not stored yet or has been evicted. Immutable and shared.
struct SsdChunkedObject {
  static constexpr std::uint64_t kUnknownLength = ssd::kUnknownLength;

  std::string key;
  std::uint64_t hash = 0;     // hash of the cache key
  std::uint64_t fill_id = 0;  // identifies this version of the body; its chunks carry the same id
  ObjectMeta meta;
  std::string head;
  std::uint64_t length = 0;  // body size; kUnknownLength while a fill without a declared length is running
  std::uint64_t chunk_bytes = 0;

  // Returns the index hash of one of the object's chunks.
  std::uint64_t index_hash_for_chunk(std::uint64_t chunk) const {
    return ssd::chunk_index_hash(hash, fill_id, static_cast<std::uint32_t>(chunk));
  }
  std::uint64_t chunk_count() const { return (length + chunk_bytes - 1) / chunk_bytes; }
  std::uint64_t chunk_size_at(std::uint64_t chunk) const {
    return std::min(chunk_bytes, length - chunk * chunk_bytes);
  }
};

}  // namespace meridian
