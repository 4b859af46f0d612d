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

// Whether one of the items, each of which ends with a NUL, is this one.
bool has_item(std::string_view items, std::string_view item);

// Says which variants a resource has, by its list: the body of an object with their keys, each ended by a
// NUL. A short list is read through each time. The last few long ones are indexed by hash, so that
// a hit costs the same however many variants there are. One per worker.
class VariantListCache {
 public:
  // `hash`: that of the variant's key.
  bool contains_variant(const Ref<const Object>& list, std::uint64_t hash, std::string_view variant);
  // How often a list was read as a whole.
  std::uint64_t full_scans() const { return full_scans_; }

 private:
  struct IndexedList {
    Ref<const Object> list;  // held, so that no other one can take its address
    std::string text;        // of a list that lies in several pieces
    std::vector<std::pair<std::uint64_t, std::uint32_t>> places;  // of the keys, by their hashes; see has()
    std::string_view items() const { return text.empty() ? list->inline_body() : std::string_view(text); }
  };
  void build_hash_index(IndexedList& known);

  static constexpr std::size_t kLongBytes = 4096;
  std::array<IndexedList, 8> long_;
  std::size_t next_ = 0;  // to be replaced
  std::uint64_t full_scans_ = 0;
};

}  // namespace meridian::edge
