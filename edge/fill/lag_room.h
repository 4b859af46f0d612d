#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace meridian::edge {

// The memory that a shared body, no longer stored, takes because some of its readers are slower than others.
// This memory counts with the bodies on their way into the cache (FillMemory).
class LagRoom {
 public:
  enum class For : std::uint8_t {
    kAll,   // a reader that is too slow gets the rest by a fetch that such readers share
    kSlow,  // this is such a fetch: it drops few readers, and only stalled ones
  };
  // `in_all`: the memory that all such bodies take. Above `most_bytes`, none may take memory for slow
  // readers.
  LagRoom(std::atomic<std::uint64_t>& in_all, std::uint64_t most_bytes, For readers = For::kAll)
      : in_all_(in_all), most_bytes_(most_bytes), readers_(readers) {}
  ~LagRoom() { in_all_.fetch_sub(held_bytes_, std::memory_order_relaxed); }
  LagRoom(const LagRoom&) = delete;
  LagRoom& operator=(const LagRoom&) = delete;

  // The share (one in so many) of the memory for bodies on their way into the cache.
  static constexpr std::uint64_t kShare = 2;

  // Sets the memory that the body takes now.
  void hold(std::uint64_t bytes) {
    in_all_.fetch_add(bytes - held_bytes_, std::memory_order_relaxed);
    held_bytes_ = bytes;
  }
  bool is_used_up() const { return in_all_.load(std::memory_order_relaxed) > most_bytes_; }
  bool is_for_slow() const { return readers_ == For::kSlow; }
  // Whether one more stalled reader may be dropped, of all that have `joined`. Each may cause another fetch.
  bool may_leave(std::size_t left, std::size_t joined) const {
    constexpr std::size_t kLeftShare = 8;
    return !is_for_slow() || left < std::max<std::size_t>(1, joined / kLeftShare);
  }

 private:
  std::atomic<std::uint64_t>& in_all_;
  const std::uint64_t most_bytes_;
  const For readers_;
  std::uint64_t held_bytes_ = 0;
};

}  // namespace meridian::edge
