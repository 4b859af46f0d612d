#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "edge/tiers/ssd/place.h"
#include "lib/base/mutex.h"

namespace meridian::ssd {

// The position of each record: 10 bytes per record, about 13 with the free space between them. The index
// consists of many small tables, each with its own lock, which is held for one operation. A table is sorted
// by tag: each entry is at the place that corresponds to its tag, or after it (ordered linear probing: Amble
// and Knuth, 1974). So a miss ends quickly even in a full table, and growing by an eighth is one pass in
// order.
//
// Identifies a record by 32 bits of its hash and the table that the other bits select: two records that agree
// in all of them (one pair in about 10^6 at 10 million objects) share an entry, and the later one replaces
// the earlier one. A reader checks the full key in the record.
//
// Any thread.
class RecordIndex {
 public:
  // 2^table_bits tables.
  RecordIndex(unsigned table_bits, std::uint64_t seed);
  ~RecordIndex();
  RecordIndex(const RecordIndex&) = delete;
  RecordIndex& operator=(const RecordIndex&) = delete;

  std::optional<RecordLocation> find(std::uint64_t hash) const;
  // Returns the place of a record and counts the use.
  std::optional<RecordLocation> find_and_count_hit(std::uint64_t hash);
  // Returns true if the record replaced another one.
  bool put(std::uint64_t hash, RecordLocation place);
  // The same, unless the existing record is newer in the given order.
  void put_if_newer(std::uint64_t hash, RecordLocation place,
                    const std::function<bool(RecordLocation, RecordLocation)>& is_newer);
  std::optional<RecordLocation> erase(std::uint64_t hash);
  // These change the entry only if it refers to `offset`, and return whether it did.
  bool erase_at(std::uint64_t hash, std::uint64_t offset);
  bool relocate(std::uint64_t hash, std::uint64_t offset, RecordLocation to);
  // Removes all entries with offsets in [first, last). Checks every entry. Returns the number of removed
  // objects.
  std::uint64_t erase_between(std::uint64_t first, std::uint64_t last);

  std::uint64_t objects() const { return objects_.load(std::memory_order_relaxed); }
  std::uint64_t chunks() const { return chunks_.load(std::memory_order_relaxed); }
  // All memory that the index takes from the allocator.
  std::size_t footprint_bytes() const;

 private:
  class Table;
  struct TableAndTag {
    Table& table;
    std::uint32_t tag;
  };
  TableAndTag table_and_tag(std::uint64_t hash) const;
  void adjust_entry_count(RecordLocation::Kind kind, std::uint64_t by);

  const std::uint64_t seed_;
  const unsigned table_bits_;
  const std::unique_ptr<Table[]> tables_;
  std::atomic<std::uint64_t> objects_{0};
  std::atomic<std::uint64_t> chunks_{0};
};

}  // namespace meridian::ssd
