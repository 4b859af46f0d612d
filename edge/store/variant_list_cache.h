#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/tiers/object.h"

namespace meridian::edge {

// Returns true if the list of NUL-terminated `items` contains `item`.
bool contains_list_item(std::string_view items, std::string_view item);

// Checks whether a resource's variant index (an object body of NUL-terminated keys) contains a variant. Short
// lists are scanned linearly. The last few long lists are indexed by hash, so that the cost of a hit does not
// grow with the number of variants. One instance per worker.
class VariantListCache {
 public:
  // Returns true if `list` contains `variant`. `hash` is the hash of the variant's key.
  bool contains_variant(const Ref<const Object>& list, std::uint64_t hash, std::string_view variant);
  // Returns how often a list was scanned in full.
  std::uint64_t full_scan_count() const { return full_scan_count_; }

 private:
  struct IndexedList {
    Ref<const Object> list;  // the variant index object; this reference prevents reuse of its address
    std::string text;        // contiguous copy, if the list is stored in several pieces

    // (hash, offset) of each key, sorted; built lazily by contains_variant().
    std::vector<std::pair<std::uint64_t, std::uint32_t>> places;
    std::string_view items() const { return text.empty() ? list->inline_body() : std::string_view(text); }
  };
  void build_hash_index(IndexedList& indexed);

  static constexpr std::size_t kLongBytes = 4096;
  std::array<IndexedList, 8> indexed_lists_;
  std::size_t next_ = 0;  // index of the next entry in `indexed_lists_` to replace
  std::uint64_t full_scan_count_ = 0;
};

}  // namespace meridian::edge
