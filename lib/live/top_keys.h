#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace meridian::live {

// A key, such as a URL, and its request or byte count.
struct KeyCount {
  std::string key;
  std::uint64_t count = 0;
  bool operator==(const KeyCount&) const = default;
};

// Tracks the most frequent keys of an unbounded stream in bounded memory, using Space-Saving (Metwally,
// Agrawal and El Abbadi 2005). A new key replaces the key with the smallest count. Not thread-safe.
class TopKeys {
 public:
  // Maximum key length. Longer keys are truncated, so keys that share this prefix are counted together.
  static constexpr std::size_t kMaxKeyBytes = 200;

  // `max_keys` is the number of counters. `seed` prevents attackers from choosing keys whose hashes collide.
  TopKeys(std::size_t max_keys, std::uint64_t seed);

  void add(std::string_view key, std::uint64_t count = 1);
  // Returns the top keys, largest count first. Each count is a lower bound, because it omits occurrences from
  // before the key was tracked. The error is at most the total of all counts divided by the number of
  // counters.
  std::vector<KeyCount> top_keys(std::size_t max_keys) const;

 private:
  struct Counter {
    std::string key;
    std::uint64_t hash = 0;
    std::uint64_t count = 0;
    // The count that this counter had when the key took it over from an evicted key.
    std::uint64_t taken_over = 0;
    std::size_t place = 0;  // index in `heap_`
  };
  void sift_up(std::size_t place);
  void sift_down(std::size_t place);

  const std::size_t capacity_;
  const std::uint64_t seed_;
  std::vector<Counter> counters_;
  std::vector<std::size_t> heap_;  // min-heap of indices into `counters_`, ordered by count
  std::unordered_map<std::uint64_t, std::size_t> by_hash_;
};

// Sums the counts of several lists and returns the top keys, largest first.
std::vector<KeyCount> merge_key_counts(std::span<const std::vector<KeyCount>* const> lists,
                                       std::size_t max_keys);

}  // namespace meridian::live
