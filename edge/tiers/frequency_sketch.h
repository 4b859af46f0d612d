#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace meridian {

// Estimates how often each key was seen recently: a count-min sketch of 4-bit counters (Einziger et al.,
// "TinyLFU", ACM Transactions on Storage 2017) in which all four counters of a key lie in one cache line.
// Counts age: after every `window` additions per object of the limit each counter has been halved once, a
// block at a time, so that no addition pays for all of them. 4 to 8 bytes for each object of the limit. Not
// thread-safe.
class FrequencySketch {
 public:
  static constexpr unsigned kMax = 15;
  static constexpr std::size_t kWindow = 10;

  // All counts are halved once per `window` additions per tracked object. A longer window means more
  // collisions between keys.
  explicit FrequencySketch(std::size_t window = kWindow) : window_(window) {}

  // Sizes the sketch for this many objects. Grows by doubling and never shrinks.
  void reserve_objects(std::size_t objects);
  void add(std::uint64_t hash, unsigned times = 1);
  // An upper estimate of how often the key was added recently; older additions count less. kMax stands for
  // all higher numbers.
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
  std::vector<Block> blocks_;  // size is zero or a power of two
  std::size_t next_aged_ = 0;
  std::size_t added_ = 0;  // additions since a block was last aged
};

}  // namespace meridian
