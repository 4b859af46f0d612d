#include "edge/tiers/ssd/index_table.h"

#include <algorithm>
#include <cstring>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/check.h"

namespace meridian::ssd {
namespace {

constexpr std::uint32_t kFewestHomes = 8;

}  // namespace

std::uint32_t RecordIndex::Table::slots_for_count(std::uint32_t count) {
  return std::max(kFewestHomes, count + count / 4);
}

std::uint32_t RecordIndex::Table::tag_at(std::uint32_t i) const {
  std::uint32_t tag = 0;
  std::memcpy(&tag, &bytes_[i * kCellBytes], sizeof tag);
  return tag;
}

RecordLocation RecordIndex::Table::location_at(std::uint32_t i) const {
  std::uint64_t value = 0;
  std::memcpy(&value, &bytes_[i * kCellBytes + 4], 6);
  return RecordLocation(value);
}

void RecordIndex::Table::write_cell(std::uint32_t i, std::uint32_t tag, RecordLocation place) {
  const std::uint64_t value = place.value();
  std::memcpy(&bytes_[i * kCellBytes], &tag, sizeof tag);
  std::memcpy(&bytes_[i * kCellBytes + 4], &value, 6);
}

std::uint32_t RecordIndex::Table::find_cell_index(std::uint32_t tag) const {
  std::uint32_t i = home_slot(tag);
  while (i < cells_ && location_at(i).value() != 0 && tag_at(i) < tag) ++i;
  return i;
}

std::optional<RecordLocation> RecordIndex::Table::find(std::uint32_t tag) const {
  if (count_ == 0) return std::nullopt;
  const std::uint32_t i = find_cell_index(tag);
  if (i == cells_ || tag_at(i) != tag) return std::nullopt;
  const RecordLocation place = location_at(i);
  return place.value() == 0 ? std::nullopt : std::optional(place);
}

void RecordIndex::Table::set(std::uint32_t tag, RecordLocation place) {
  write_cell(find_cell_index(tag), tag, place);
}

void RecordIndex::Table::insert(std::uint32_t tag, RecordLocation place) {
  // Grow the table at a load factor of 7/8.
  if (count_ >= homes_ - homes_ / 8) rehash(std::max(kFewestHomes, homes_ + homes_ / 8));
  std::uint32_t at = find_cell_index(tag);
  std::uint32_t gap = at;
  while (gap < cells_ && location_at(gap).value() != 0) ++gap;
  while (gap >= cells_) {
    rehash(homes_ + homes_ / 8 + 1);
    at = gap = find_cell_index(tag);
    while (gap < cells_ && location_at(gap).value() != 0) ++gap;
  }
  std::memmove(&bytes_[(at + 1) * kCellBytes], &bytes_[at * kCellBytes], (gap - at) * kCellBytes);
  write_cell(at, tag, place);
  ++count_;
}

void RecordIndex::Table::erase(std::uint32_t tag) {
  const std::uint32_t at = find_cell_index(tag);
  std::uint32_t end = at + 1;
  while (end < cells_ && location_at(end).value() != 0 && home_slot(tag_at(end)) < end) ++end;
  std::memmove(&bytes_[at * kCellBytes], &bytes_[(at + 1) * kCellBytes], (end - at - 1) * kCellBytes);
  write_cell(end - 1, 0, RecordLocation());
  --count_;
  if (homes_ > kFewestHomes && count_ < homes_ / 2) rehash(slots_for_count(count_));
}

void RecordIndex::Table::rehash(std::uint32_t homes) {
  std::vector<unsigned char> old(std::size_t{count_} * kCellBytes);
  std::uint32_t filled = 0;
  for (std::uint32_t i = 0; i < cells_; ++i) {
    if (location_at(i).value() == 0) continue;
    std::memcpy(&old[filled++ * kCellBytes], &bytes_[i * kCellBytes], kCellBytes);
  }
  CHECK(filled == count_);
  for (;; homes += homes / 8 + 1) {
    homes_ = homes;
    cells_ = homes + kOverflow;
    bytes_ = std::make_unique<unsigned char[]>(cells_ * kCellBytes);
    std::uint32_t next = 0;
    std::uint32_t placed = 0;
    for (; placed < filled; ++placed) {
      std::uint32_t tag = 0;
      std::memcpy(&tag, &old[placed * kCellBytes], sizeof tag);
      const std::uint32_t at = std::max(next, home_slot(tag));
      if (at >= cells_) break;
      std::memcpy(&bytes_[at * kCellBytes], &old[placed * kCellBytes], kCellBytes);
      next = at + 1;
    }
    if (placed == filled) return;
  }
}

std::size_t RecordIndex::Table::footprint_bytes() const {
  return bytes_ == nullptr ? 0 : malloc_footprint_bytes(bytes_.get());
}

}  // namespace meridian::ssd
