#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "edge/tiers/ssd/record_location.h"
#include "lib/base/mutex.h"

namespace meridian::ssd {

// In-memory index from key hash to record location: 10 bytes per record, about 13 with free slots.
// Thread-safe.
//
// It is sharded into many small tables, each with its own lock, held for one operation. Some bits of a
// record's hash select the table. Another 32 bits, the tag, identify the record within it.
//
// Each table is sorted by tag (ordered linear probing: Amble and Knuth, 1974). So a miss ends quickly even in
// a full table, and growing by an eighth takes one sequential pass.
//
// Two records with the same table and tag share an entry, and the later one wins (one pair in about 10^6 at
// 10 million objects). Readers therefore check the full key in the record.
class RecordIndex {
 public:
  // Creates an index with 2^table_bits tables.
  RecordIndex(unsigned table_bits, std::uint64_t seed);
  ~RecordIndex();
  RecordIndex(const RecordIndex&) = delete;
  RecordIndex& operator=(const RecordIndex&) = delete;

  std::optional<RecordLocation> find(std::uint64_t hash) const;
  // Returns the location of a record and increments its hit count.
  std::optional<RecordLocation> find_and_count_hit(std::uint64_t hash);
  // Inserts or overwrites an entry. Returns true if it replaced an existing entry.
  bool put(std::uint64_t hash, RecordLocation place);
  // Like put(), but keeps the existing entry unless `is_newer` ranks the new one higher.
  void put_if_newer(std::uint64_t hash, RecordLocation place,
                    const std::function<bool(RecordLocation, RecordLocation)>& is_newer);
  std::optional<RecordLocation> erase(std::uint64_t hash);
  // erase_if_at_offset() and relocate() change the index entry only if it still points to `offset`, and
  // return true if it did.
  bool erase_if_at_offset(std::uint64_t hash, std::uint64_t offset);
  bool relocate(std::uint64_t hash, std::uint64_t offset, RecordLocation to);
  // Removes all entries with offsets in [first, last). Checks every entry. Returns the number of removed
  // objects.
  std::uint64_t erase_offset_range(std::uint64_t first, std::uint64_t last);

  std::uint64_t object_count() const { return object_count_.load(std::memory_order_relaxed); }
  std::uint64_t chunk_count() const { return chunk_count_.load(std::memory_order_relaxed); }
  // Returns the index's total heap usage.
  std::size_t footprint_bytes() const;

 private:
  class Table;
  struct TableAndTag {
    Table& table;
    std::uint32_t tag;
  };
  TableAndTag table_and_tag_for_hash(std::uint64_t hash) const;
  void adjust_entry_count(RecordLocation::Kind kind, std::uint64_t by);

  const std::uint64_t seed_;
  const unsigned table_bits_;
  const std::unique_ptr<Table[]> tables_;
  std::atomic<std::uint64_t> object_count_{0};
  std::atomic<std::uint64_t> chunk_count_{0};
};

}  // namespace meridian::ssd
