#pragma once

#include <cstdint>
#include <vector>

namespace meridian::edge {

// Tells which keys that a worker serves from a slow tier are requested again soon enough for memory to keep
// them: within so many bytes of other hits (the stack distance; Mattson et al., "Evaluation techniques for
// storage hierarchies", 1970). An object that returns later would evict others from memory, and be evicted
// before the copy had paid off. Each of n workers counts its own hits only, about an nth of all bytes and of
// a key's hits. Small and approximate: two keys that share a slot replace each other. On one loop.
class ReuseDistanceFilter {
 public:
  // A hit of that many bytes. True when the last one of this key was at most `window_bytes` ago, and then not
  // before it has come twice again.
  bool record_hit(std::uint64_t hash, std::uint64_t bytes, std::uint64_t window_bytes) {
    if (slots_.empty()) slots_.resize(kSlots);  // an edge without a slow tier never needs them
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
    std::uint64_t last_bytes = 0;  // of all that was served; 0: free
  };
  std::uint64_t served_bytes_ = 1;
  std::vector<Slot> slots_;
};

}  // namespace meridian::edge
