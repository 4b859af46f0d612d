#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace meridian::edge {

// Finds the forms that one worker sends often, in a table of fixed size. Forms that share a place take each
// other's hits away, so a form counts as hot only if it is asked for more often than those others together.
class HotVariantCounter {
 public:
  // Counts a hit of the form with this mark (BodyNote). Returns true at each `hot_after` hits.
  bool count_hit(std::uint64_t mark, std::uint64_t hot_after) {
    if (slots_.empty()) slots_.resize(kSlots);
    Slot& slot = slots_[mark % kSlots];
    const auto name = static_cast<std::uint32_t>(mark >> 32U);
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
