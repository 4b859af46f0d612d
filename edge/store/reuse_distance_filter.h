#pragma once

#include <cstdint>
#include <vector>

namespace meridian::edge {

// Decides which keys served from a slow tier are worth promoting to RAM. A key qualifies if few enough bytes
// were served between two of its hits. That byte count is the stack distance (Mattson et al., "Evaluation
// techniques for storage hierarchies", 1970). An object with a longer distance would be evicted from RAM
// before its next hit.
//
// Each worker has its own filter, so with n workers a filter sees about 1/n of all hits. Approximate: keys
// that share a slot replace each other. Use on one event loop only.
class ReuseDistanceFilter {
 public:
  // Records a hit on an object of size `bytes`. Returns true if the object should be promoted to RAM: at most
  // `window_bytes` were served since its previous hit. The key's slot is then cleared, so another promotion
  // needs two more hits.
  bool record_hit(std::uint64_t hash, std::uint64_t bytes, std::uint64_t window_bytes) {
    // Allocate the slots lazily, because an edge without an SSD tier never uses them.
    if (slots_.empty()) slots_.resize(kSlots);
    Slot& slot = slots_[hash % kSlots];
    const std::uint64_t tag = hash >> kTagShift;
    const bool again =
        slot.last_bytes != 0 && slot.tag == tag && served_bytes_ - slot.last_bytes <= window_bytes;
    served_bytes_ += bytes;
    slot = again ? Slot{} : Slot{tag, served_bytes_};
    return again;
  }

 private:
  static constexpr std::size_t kSlots = std::size_t{1} << 15U;
  static constexpr unsigned kTagShift = 15;
  struct Slot {
    std::uint64_t tag = 0;
    std::uint64_t last_bytes = 0;  // value of `served_bytes_` at the key's last hit; 0 means the slot is free
  };
  std::uint64_t served_bytes_ = 1;
  std::vector<Slot> slots_;
};

}  // namespace meridian::edge
