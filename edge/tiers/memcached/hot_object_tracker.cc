#include "edge/tiers/memcached/hot_object_tracker.h"

#include <algorithm>

namespace meridian::memcached {

HotObjectTracker::HotObjectTracker(std::uint64_t max_object_bytes, unsigned after_hits)
    : max_object_bytes_(max_object_bytes),
      after_hits_(std::min<unsigned>(after_hits, kMaxHitCount)),
      cells_(std::make_unique<std::array<Cell, kSlots>>()) {}

bool HotObjectTracker::reset_hits_and_check_hot(std::uint64_t hash, std::uint64_t content_bytes) {
  Cell& cell = cell_for_hash(hash);
  const Slot place = unpack_slot(cell.load(std::memory_order_relaxed));
  // A new version starts with no hits, so clear the table slot if it tracks this key. If it tracks a
  // colliding key, leave it alone.
  if (place.fingerprint == make_fingerprint(hash)) cell.store(pack_slot({}), std::memory_order_relaxed);
  return after_hits_ == 0 && content_bytes <= max_object_bytes_;
}

bool HotObjectTracker::count_hit_and_check_hot(std::uint64_t hash, std::uint64_t content_bytes) {
  if (after_hits_ == 0 || content_bytes > max_object_bytes_) return false;
  Cell& cell = cell_for_hash(hash);
  Slot place = unpack_slot(cell.load(std::memory_order_relaxed));
  if (place.fingerprint != make_fingerprint(hash) && place.hit_count > 0) {
    --place.hit_count;
    cell.store(pack_slot(place), std::memory_order_relaxed);
    return false;
  }
  if (place.fingerprint != make_fingerprint(hash)) place = {.fingerprint = make_fingerprint(hash)};
  // Skip the atomic write if the slot would not change, as is usual for a hot object. This keeps other cores'
  // cache lines valid.
  if (place.is_written && place.hit_count == kMaxHitCount) return false;
  if (place.hit_count < kMaxHitCount) ++place.hit_count;
  const bool is_due = !place.is_written && place.hit_count >= after_hits_;
  place.is_written = place.is_written || is_due;
  cell.store(pack_slot(place), std::memory_order_relaxed);
  return is_due;
}

bool HotObjectTracker::is_in_memcached(std::uint64_t hash, std::uint64_t content_bytes) const {
  if (content_bytes > max_object_bytes_) return false;
  const Slot place = unpack_slot(cell_for_hash(hash).load(std::memory_order_relaxed));
  return after_hits_ == 0 || (place.fingerprint == make_fingerprint(hash) && place.is_written);
}

void HotObjectTracker::on_memcached_hit(std::uint64_t hash) {
  cell_for_hash(hash).store(
      pack_slot({.fingerprint = make_fingerprint(hash), .hit_count = 1, .is_written = true}),
      std::memory_order_relaxed);
}

}  // namespace meridian::memcached
