#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>

namespace meridian::memcached {

// Decides which objects are worth sharing with the region: small ones that were hit often enough here since
// they were stored. Called for each hit in memory, so it is two loads and a store: a table of 16-bit prints
// with a count each, one place for each hash. A new object first wears down the count of the one in its
// place, and then replaces it (as in HeavyKeeper: Gong et al., USENIX ATC 2018), so that hot objects are not
// displaced by objects that are requested once. The table may err, because two threads may write one place at
// once, or two objects may have the same fingerprint. Then an object is written once too often, or one hit
// later. Shared by all workers.
class HotObjectTracker {
 public:
  // `after_hits` 0: every small object, as soon as it is stored.
  HotObjectTracker(std::uint64_t max_object_bytes, unsigned after_hits);

  // Whether to write an object at once that was just stored here.
  bool on_store(std::uint64_t hash, std::uint64_t content_bytes);
  // Counts a hit in memory. Returns true for the hit after which the object has to be written: once, until
  // the object is stored again.
  bool on_hit(std::uint64_t hash, std::uint64_t content_bytes);
  // Whether the object was written to memcached or came from there, as far as this edge knows.
  bool is_in_memcached(std::uint64_t hash, std::uint64_t content_bytes) const;
  // Call this for an object that came from memcached, so that it is not written there again.
  void on_memcached_hit(std::uint64_t hash);

  static constexpr std::size_t kSlots = 64 * 1024;

 private:
  struct Slot {
    std::uint16_t fingerprint = 0;
    std::uint8_t hit_count = 0;  // hits, reduced by those of other objects; 0: the place is free
    bool is_written = false;
  };
  static constexpr std::uint8_t kMaxHitCount = 255;

  using Cell = std::atomic<std::uint32_t>;
  static Slot unpack(std::uint32_t bits) {
    return {static_cast<std::uint16_t>(bits >> 16U), static_cast<std::uint8_t>(bits >> 8U), (bits & 1U) != 0};
  }
  static std::uint32_t pack(Slot place) {
    return std::uint32_t{place.fingerprint} << 16U | std::uint32_t{place.hit_count} << 8U |
           (place.is_written ? 1U : 0U);
  }
  Cell& cell_of(std::uint64_t hash) const { return (*cells_)[hash & (kSlots - 1)]; }
  static std::uint16_t fingerprint_of(std::uint64_t hash) { return static_cast<std::uint16_t>(hash >> 48U); }

  const std::uint64_t max_object_bytes_;
  const unsigned after_hits_;
  const std::unique_ptr<std::array<Cell, kSlots>> cells_;
};

}  // namespace meridian::memcached
