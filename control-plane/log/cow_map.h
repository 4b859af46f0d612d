#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "control-plane/log/cow_value.h"

namespace meridian::control {

// A copy-on-write sorted map. Copies share the items in chunks, so a modification copies only one chunk.
// After copying a map, modify only the copy and never the original, as with CowList. Any modification
// invalidates pointers to items.
template <class Key, class Value>
class CowMap {
 public:
  using Item = std::pair<Key, Value>;
  static constexpr std::size_t kMaxInChunk = 128;

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  bool contains(const Key& key) const { return find(key) != nullptr; }
  // find() returns the item with this key, first_after() the first item with a greater key. Both return
  // nullptr if there is none.
  const Item* find(const Key& key) const {
    const Item* const item = find_partition_point([&key](const Key& each) { return each < key; });
    return item != nullptr && item->first == key ? item : nullptr;
  }
  const Item* first_after(const Key& key) const {
    return find_partition_point([&key](const Key& each) { return each <= key; });
  }
  template <class Visit>
  void for_each(Visit visit) const {
    for (const auto& chunk : *chunks_) {
      for (const Item& item : *chunk) visit(item.first, item.second);
    }
  }

  void put(const Key& key, Value value) {
    rewrite_chunk(
        key, [&](Chunk& chunk, typename Chunk::iterator at) { chunk.emplace(at, key, std::move(value)); });
  }
  void erase(const Key& key) {
    if (contains(key)) rewrite_chunk(key, [](Chunk&, typename Chunk::iterator) {});
  }

 private:
  using Chunk = std::vector<Item>;
  using Chunks = std::vector<std::shared_ptr<const Chunk>>;  // sorted chunks of items; no chunk is empty

  template <class IsBefore>
  const Item* find_partition_point(IsBefore is_before) const {
    const auto chunk = std::partition_point(chunks_->begin(), chunks_->end(),
                                            [&](const auto& each) { return is_before(each->back().first); });
    if (chunk == chunks_->end()) return nullptr;
    return &*std::partition_point((*chunk)->begin(), (*chunk)->end(),
                                  [&](const Item& each) { return is_before(each.first); });
  }

  // Copies the key's chunk, removes any item with that key, and lets `fill` insert a replacement.
  template <class Fill>
  void rewrite_chunk(const Key& key, Fill fill) {
    Chunks& chunks = chunks_.mutable_value();
    if (chunks.empty()) chunks.push_back(std::make_shared<const Chunk>());
    const auto place = std::partition_point(chunks.begin(), chunks.end() - 1,
                                            [&key](const auto& each) { return each->back().first < key; });
    Chunk chunk = **place;
    auto at = std::partition_point(chunk.begin(), chunk.end(),
                                   [&key](const Item& each) { return each.first < key; });
    if (at != chunk.end() && at->first == key) at = chunk.erase(at);
    fill(chunk, at);
    size_ = size_ + chunk.size() - (*place)->size();
    if (chunk.empty()) {
      chunks.erase(place);
    } else if (chunk.size() <= kMaxInChunk) {
      *place = std::make_shared<const Chunk>(std::move(chunk));
    } else {
      const auto half = chunk.begin() + kMaxInChunk / 2;
      *place = std::make_shared<const Chunk>(half, chunk.end());
      chunks.insert(place, std::make_shared<const Chunk>(chunk.begin(), half));
    }
  }

  CowValue<Chunks> chunks_;
  std::size_t size_ = 0;
};

}  // namespace meridian::control
