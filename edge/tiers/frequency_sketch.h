#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace meridian {

// Estimates how often each key was seen recently. This is a count-min sketch of 4-bit counters (Einziger et
// al., "TinyLFU", ACM Transactions on Storage 2017), with all four counters of a key in one cache line.
//
// In a sketch sized for n objects, every counter is halved once per `window` * n additions. This is done one
// block at a time to spread the cost. Uses 4 to 8 bytes per object. Not thread-safe.
class FrequencySketch {
 public:
  static constexpr unsigned kMax = 15;
  static constexpr std::size_t kWindow = 10;

  // In a sketch sized for n objects, all counts are halved once per `window` * n additions. A longer window
  // means more collisions between keys.
  explicit FrequencySketch(std::size_t window = kWindow) : window_(window) {}

  // Sizes the sketch for this many objects. Grows by doubling and never shrinks.
  void reserve_objects(std::size_t objects);
  void add(std::uint64_t hash, unsigned times = 1);
  // Returns an upper estimate of how often the key was added recently; older additions count less. Saturates
  // at kMax.
  unsigned estimate(std::uint64_t hash) const;
  std::size_t footprint_bytes() const { return blocks_.capacity() * sizeof(Block); }

 private:
  static constexpr std::size_t kRows = 4;
  static constexpr std::size_t kObjectsPerBlock = 16;
  // One cache line of counters. Each row has two 64-bit words of sixteen 4-bit counters.
  struct alignas(64) Block {
    std::array<std::uint64_t, 2 * kRows> words{};
  };
  struct CounterPosition {
    std::size_t word;
    unsigned shift;
  };
  static std::uint64_t mix_hash(std::uint64_t hash);
  static CounterPosition counter_position(std::uint64_t mixed, std::size_t row);
  std::size_t block_index(std::uint64_t mixed) const { return mixed & (blocks_.size() - 1); }
  void halve_next_block();

  std::size_t window_;
  std::vector<Block> blocks_;  // counter blocks; their number is zero or a power of two
  std::size_t next_aged_ = 0;
  std::size_t added_ = 0;  // additions since a block's counters were last halved
};

}  // namespace meridian
