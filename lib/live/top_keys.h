#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace meridian::live {

// A key, such as a URL, and how often it has come, or how many bytes it has cost.
struct KeyCount {
  std::string key;
  std::uint64_t count = 0;
  bool operator==(const KeyCount&) const = default;
};

// Counts the most frequent keys of an endless stream in bounded memory: Space-Saving (Metwally, Agrawal and
// El Abbadi 2005). A key without a counter takes the smallest one over. On one thread.
class TopKeys {
 public:
  // The end of a longer key is cut off, so that keys which begin alike count as one.
  static constexpr std::size_t kMaxKeyBytes = 200;

  // `most`: the number of counters. `seed` makes it impossible to choose keys that share a counter.
  TopKeys(std::size_t max_keys, std::uint64_t seed);

  void add(std::string_view key, std::uint64_t count = 1);
  // The largest first. A count is never above the true one. A count lacks the occurrences before the key got
  // its counter: at most the share 1 / `most` of everything.
  std::vector<KeyCount> top_keys(std::size_t max_keys) const;

 private:
  struct Counter {
    std::string key;
    std::uint64_t hash = 0;
    std::uint64_t count = 0;
    std::uint64_t taken_over = 0;  // the part of the count that belongs to earlier keys
    std::size_t place = 0;         // in the heap
  };
  void sift_up(std::size_t place);
  void sift_down(std::size_t place);

  const std::size_t capacity_;
  const std::uint64_t seed_;
  std::vector<Counter> counters_;
  std::vector<std::size_t> heap_;  // of counters; the smallest count first
  std::unordered_map<std::uint64_t, std::size_t> by_hash_;
};

// The sums of several lists, the largest first.
std::vector<KeyCount> merge_key_counts(std::span<const std::vector<KeyCount>* const> lists,
                                       std::size_t max_keys);

}  // namespace meridian::live
