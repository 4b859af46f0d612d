#include "lib/live/top_keys.h"

#include <algorithm>
#include <utility>

#include "lib/base/hash.h"

namespace meridian::live {
namespace {

// Keeps the largest counts in descending order. Ties are sorted by key, so that the order is stable.
void keep_largest(std::vector<KeyCount>& keys, std::size_t max_keys) {
  const auto end = keys.begin() + static_cast<std::ptrdiff_t>(std::min(max_keys, keys.size()));
  std::partial_sort(keys.begin(), end, keys.end(), [](const KeyCount& a, const KeyCount& b) {
    return a.count != b.count ? a.count > b.count : a.key < b.key;
  });
  keys.erase(end, keys.end());
}

}  // namespace

TopKeys::TopKeys(std::size_t max_keys, std::uint64_t seed) : capacity_(max_keys), seed_(seed) {
  counters_.reserve(max_keys);
  heap_.reserve(max_keys);
  by_hash_.reserve(max_keys);
}

void TopKeys::add(std::string_view key, std::uint64_t count) {
  key = key.substr(0, kMaxKeyBytes);
  const std::uint64_t hash = hash_bytes(key, seed_);
  if (const auto found = by_hash_.find(hash); found != by_hash_.end()) {
    Counter& counter = counters_[found->second];
    counter.count += count;
    return sift_down(counter.place);
  }
  if (counters_.size() < capacity_) {
    by_hash_.emplace(hash, counters_.size());
    heap_.push_back(counters_.size());
    counters_.push_back({std::string(key), hash, count, 0, 0});
    return sift_up(heap_.size() - 1);
  }
  Counter& smallest = counters_[heap_.front()];
  auto node = by_hash_.extract(smallest.hash);
  node.key() = hash;
  by_hash_.insert(std::move(node));
  smallest.key.assign(key);
  smallest.hash = hash;
  smallest.taken_over = smallest.count;
  smallest.count += count;
  sift_down(0);
}

// Moves a new counter up the heap to its position.
void TopKeys::sift_up(std::size_t place) {
  const std::size_t moved = heap_[place];
  const std::uint64_t count = counters_[moved].count;
  while (place > 0 && counters_[heap_[(place - 1) / 2]].count > count) {
    heap_[place] = heap_[(place - 1) / 2];
    counters_[heap_[place]].place = place;
    place = (place - 1) / 2;
  }
  heap_[place] = moved;
  counters_[moved].place = place;
}

// Moves a counter down the heap after its count has grown.
void TopKeys::sift_down(std::size_t place) {
  const std::size_t moved = heap_[place];
  const std::uint64_t count = counters_[moved].count;
  while (true) {
    std::size_t child = 2 * place + 1;
    if (child >= heap_.size()) break;
    if (child + 1 < heap_.size() && counters_[heap_[child + 1]].count < counters_[heap_[child]].count)
      ++child;
    if (counters_[heap_[child]].count >= count) break;
    heap_[place] = heap_[child];
    counters_[heap_[place]].place = place;
    place = child;
  }
  heap_[place] = moved;
  counters_[moved].place = place;
}

std::vector<KeyCount> TopKeys::top_keys(std::size_t max_keys) const {
  std::vector<KeyCount> keys;
  keys.reserve(counters_.size());
  for (const Counter& counter : counters_) keys.push_back({counter.key, counter.count - counter.taken_over});
  keep_largest(keys, max_keys);
  return keys;
}

std::vector<KeyCount> merge_key_counts(std::span<const std::vector<KeyCount>* const> lists,
                                       std::size_t max_keys) {
  std::unordered_map<std::string_view, std::uint64_t> sums;
  for (const std::vector<KeyCount>* const list : lists) {
    for (const KeyCount& each : *list) sums[each.key] += each.count;
  }
  std::vector<KeyCount> keys;
  keys.reserve(sums.size());
  for (const auto& [key, count] : sums) keys.push_back({std::string(key), count});
  keep_largest(keys, max_keys);
  return keys;
}

}  // namespace meridian::live
