#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>

namespace meridian::memcached {

// Decides which objects to write to the region's memcached: small objects with enough local hits since they
// were stored. Shared by all workers.
//
// Every RAM hit is counted, so counting costs only two loads and a store. The table is direct-mapped; a slot
// holds a 16-bit fingerprint and a counter. A hit on a colliding object decrements the counter, and takes
// over the slot only at zero (as in HeavyKeeper: Gong et al., USENIX ATC 2018). So one-hit objects do not
// displace hot ones.
//
// Races and fingerprint collisions are tolerated: an object is then written once too often, or one hit later.
class HotObjectTracker {
 public:
  // With `after_hits` 0, every small object is written as soon as it is stored.
  HotObjectTracker(std::uint64_t max_object_bytes, unsigned after_hits);

  // Returns true if a newly stored object should be written to memcached at once.
  bool reset_hits_and_check_hot(std::uint64_t hash, std::uint64_t content_bytes);
  // Counts a RAM hit. Returns true if the object has become hot and should now be written to memcached.
  // Returns true only once per stored version.
  bool count_hit_and_check_hot(std::uint64_t hash, std::uint64_t content_bytes);
  // Returns true if, as far as this edge knows, the object was written to or read from memcached.
  bool is_in_memcached(std::uint64_t hash, std::uint64_t content_bytes) const;
  // Call this for an object that came from memcached, so that it is not written there again.
  void on_memcached_hit(std::uint64_t hash);

  static constexpr std::size_t kSlots = 64 * 1024;

 private:
  struct Slot {
    std::uint16_t fingerprint = 0;
    // Incremented by hits on the slot's object, and decremented by hits on colliding objects. 0 means the
    // slot is free.
    std::uint8_t hit_count = 0;
    bool is_written = false;
  };
  static constexpr std::uint8_t kMaxHitCount = 255;

  using Cell = std::atomic<std::uint32_t>;
  static Slot unpack_slot(std::uint32_t bits) {
    return {static_cast<std::uint16_t>(bits >> 16U), static_cast<std::uint8_t>(bits >> 8U), (bits & 1U) != 0};
  }
  static std::uint32_t pack_slot(Slot place) {
    return std::uint32_t{place.fingerprint} << 16U | std::uint32_t{place.hit_count} << 8U |
           (place.is_written ? 1U : 0U);
  }
  Cell& cell_for_hash(std::uint64_t hash) const { return (*cells_)[hash & (kSlots - 1)]; }
  static std::uint16_t make_fingerprint(std::uint64_t hash) {
    return static_cast<std::uint16_t>(hash >> 48U);
  }

  const std::uint64_t max_object_bytes_;
  const unsigned after_hits_;
  const std::unique_ptr<std::array<Cell, kSlots>> cells_;
};

}  // namespace meridian::memcached
