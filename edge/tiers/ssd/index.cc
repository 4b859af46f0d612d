#include "edge/tiers/ssd/index.h"

#include "edge/tiers/ssd/index_table.h"

namespace meridian::ssd {

RecordIndex::RecordIndex(unsigned table_bits, std::uint64_t seed)
    : seed_(seed), table_bits_(table_bits), tables_(std::make_unique<Table[]>(1ULL << table_bits)) {}

RecordIndex::~RecordIndex() = default;

RecordIndex::TableAndTag RecordIndex::table_and_tag_for_hash(std::uint64_t hash) const {
  // Mix in a random seed to prevent hash flooding: clients choose the keys, and the key hash is public.
  const auto product = static_cast<unsigned __int128>(hash ^ seed_) * 0x9E3779B97F4A7C15ULL;
  const std::uint64_t spread =
      static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64U);
  return {tables_[spread >> 32U & ((1ULL << table_bits_) - 1)], static_cast<std::uint32_t>(spread)};
}

void RecordIndex::adjust_entry_count(RecordLocation::Kind kind, std::uint64_t by) {
  (kind == RecordLocation::Kind::kChunk ? chunk_count_ : object_count_)
      .fetch_add(by, std::memory_order_relaxed);
}

std::optional<RecordLocation> RecordIndex::find(std::uint64_t hash) const {
  const TableAndTag spot = table_and_tag_for_hash(hash);
  MutexLock lock(spot.table.mutex());
  return spot.table.find(spot.tag);
}

std::optional<RecordLocation> RecordIndex::find_and_count_hit(std::uint64_t hash) {
  const TableAndTag spot = table_and_tag_for_hash(hash);
  MutexLock lock(spot.table.mutex());
  const std::optional<RecordLocation> place = spot.table.find(spot.tag);
  if (place && place->hit_count() < RecordLocation::kMaxFrequency)
    spot.table.set(spot.tag, place->with_incremented_hit_count());
  return place;
}

bool RecordIndex::put(std::uint64_t hash, RecordLocation place) {
  const TableAndTag spot = table_and_tag_for_hash(hash);
  MutexLock lock(spot.table.mutex());
  const std::optional<RecordLocation> old = spot.table.find(spot.tag);
  if (old) {
    spot.table.set(spot.tag, place);
    adjust_entry_count(old->kind(), ~std::uint64_t{0});
  } else {
    spot.table.insert(spot.tag, place);
  }
  adjust_entry_count(place.kind(), 1);
  return old.has_value();
}

void RecordIndex::put_if_newer(std::uint64_t hash, RecordLocation place,
                               const std::function<bool(RecordLocation, RecordLocation)>& is_newer) {
  const TableAndTag spot = table_and_tag_for_hash(hash);
  MutexLock lock(spot.table.mutex());
  const std::optional<RecordLocation> old = spot.table.find(spot.tag);
  if (!old) {
    spot.table.insert(spot.tag, place);
  } else if (is_newer(place, *old)) {
    spot.table.set(spot.tag, place);
    adjust_entry_count(old->kind(), ~std::uint64_t{0});
  } else {
    return;
  }
  adjust_entry_count(place.kind(), 1);
}

std::optional<RecordLocation> RecordIndex::erase(std::uint64_t hash) {
  const TableAndTag spot = table_and_tag_for_hash(hash);
  MutexLock lock(spot.table.mutex());
  const std::optional<RecordLocation> old = spot.table.find(spot.tag);
  if (!old) return std::nullopt;
  spot.table.erase(spot.tag);
  adjust_entry_count(old->kind(), ~std::uint64_t{0});
  return old;
}

bool RecordIndex::erase_if_at_offset(std::uint64_t hash, std::uint64_t offset) {
  const TableAndTag spot = table_and_tag_for_hash(hash);
  MutexLock lock(spot.table.mutex());
  const std::optional<RecordLocation> old = spot.table.find(spot.tag);
  if (!old || old->offset() != offset) return false;
  spot.table.erase(spot.tag);
  adjust_entry_count(old->kind(), ~std::uint64_t{0});
  return true;
}

bool RecordIndex::relocate(std::uint64_t hash, std::uint64_t offset, RecordLocation to) {
  const TableAndTag spot = table_and_tag_for_hash(hash);
  MutexLock lock(spot.table.mutex());
  const std::optional<RecordLocation> old = spot.table.find(spot.tag);
  if (!old || old->offset() != offset) return false;
  spot.table.set(spot.tag, to);
  return true;
}

std::uint64_t RecordIndex::erase_offset_range(std::uint64_t first, std::uint64_t last) {
  std::uint64_t objects = 0;
  for (std::uint64_t i = 0; i < 1ULL << table_bits_; ++i) {
    MutexLock lock(tables_[i].mutex());
    tables_[i].remove_matching([&](RecordLocation place) {
      if (place.offset() < first || place.offset() >= last) return false;
      adjust_entry_count(place.kind(), ~std::uint64_t{0});
      objects += place.kind() == RecordLocation::Kind::kChunk ? 0U : 1U;
      return true;
    });
  }
  return objects;
}

std::size_t RecordIndex::footprint_bytes() const {
  std::size_t bytes = (sizeof(Table) << table_bits_) + sizeof *this;
  for (std::uint64_t i = 0; i < 1ULL << table_bits_; ++i) {
    MutexLock lock(tables_[i].mutex());
    bytes += tables_[i].footprint_bytes();
  }
  return bytes;
}

}  // namespace meridian::ssd
