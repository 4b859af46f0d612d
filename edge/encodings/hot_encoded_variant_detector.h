#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace meridian::edge {

// Detects the encoded variants that one worker serves often, by counting hits in a fixed-size table. A hit on
// a colliding variant decrements the slot's count. So a variant becomes hot only if it gets more hits than
// all others in its slot together.
class HotEncodedVariantDetector {
 public:
  // Counts a hit on the variant with this content hash (see BodyEncodingInfo). Returns true once every
  // `hot_after` hits.
  bool count_hit(std::uint64_t content_hash, std::uint64_t hot_after) {
    if (slots_.empty()) slots_.resize(kSlots);
    Slot& slot = slots_[content_hash % kSlots];
    const auto name = static_cast<std::uint32_t>(content_hash >> 32U);
    if (slot.hits > 0 && slot.name != name) {
      --slot.hits;
      return false;
    }
    slot.name = name;
    if (++slot.hits < hot_after) return false;
    slot.hits = 0;
    return true;
  }

 private:
  static constexpr std::size_t kSlots = 4096;
  struct Slot {
    std::uint32_t name = 0;
    std::uint32_t hits = 0;
  };
  std::vector<Slot> slots_;
};

}  // namespace meridian::edge
