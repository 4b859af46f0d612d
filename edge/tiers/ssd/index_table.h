#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "edge/tiers/ssd/index.h"
#include "lib/base/mutex.h"

namespace meridian::ssd {

// One shard of the index: a linear-probing hash table with its own lock.
//
// A cell holds a tag (4 bytes of the key's hash) and a 6-byte RecordLocation, which is 0 only in an empty
// cell. Cells are sorted by tag. Probing starts at home_slot(tag), and no empty cell lies between that slot
// and the entry.
class alignas(64) RecordIndex::Table {
 public:
  Mutex& mutex() const { return mutex_; }
  static constexpr std::size_t kCellBytes = 10;

  // Returns the record location stored for `tag`, or nullopt. The caller of this and the following functions
  // must hold mutex().
  std::optional<RecordLocation> find(std::uint32_t tag) const;
  void set(std::uint32_t tag, RecordLocation place);  // overwrites the entry for `tag`, which must exist
  void insert(std::uint32_t tag, RecordLocation place);
  void erase(std::uint32_t tag);
  // Calls `drop` with each entry's RecordLocation, and removes the entries for which it returns true.
  template <class Drop>
  void remove_matching(const Drop& drop) {
    if (count_ == 0) return;
    std::uint32_t kept = 0;
    for (std::uint32_t i = 0; i < cells_; ++i) {
      const RecordLocation place = location_at(i);
      if (place.value() == 0) continue;
      const std::uint32_t tag = tag_at(i);
      write_cell(i, 0, RecordLocation());
      if (!drop(place)) write_cell(kept++, tag, place);
    }
    const bool fewer = kept < count_;
    count_ = kept;
    rehash(fewer ? slots_for_count(kept) : homes_);
  }
  std::size_t footprint_bytes() const;

 private:
  // Extra cells after the last home slot, for entries that probing pushes past the end.
  static constexpr std::uint32_t kOverflow = 16;
  static std::uint32_t slots_for_count(std::uint32_t count);

  std::uint32_t home_slot(std::uint32_t tag) const {
    return static_cast<std::uint32_t>(std::uint64_t{tag} * homes_ >> 32U);
  }
  // Returns the first cell, starting at the tag's home slot, that is empty or holds a tag >= `tag`.
  std::uint32_t find_cell_index(std::uint32_t tag) const;
  std::uint32_t tag_at(std::uint32_t i) const;
  RecordLocation location_at(std::uint32_t i) const;
  void write_cell(std::uint32_t i, std::uint32_t tag, RecordLocation place);
  // Resizes the table to `homes` home slots and rehashes all cells.
  void rehash(std::uint32_t homes);

  // Guards one of the many small tables of the index. Held for one lookup or change.
  mutable Mutex mutex_;
  std::unique_ptr<unsigned char[]> bytes_;
  std::uint32_t cells_ = 0;  // number of allocated cells
  std::uint32_t homes_ = 0;
  std::uint32_t count_ = 0;  // number of cells in use
};

}  // namespace meridian::ssd
