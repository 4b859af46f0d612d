#include "edge/store/variant_list_cache.h"

#include <algorithm>

namespace meridian::edge {
namespace {

std::string joined_pieces(const Object& list) {
  std::string text;
  for (std::size_t i = 0; i < list.body_piece_count(); ++i) text.append(list.body_piece(i).view());
  return text;
}

}  // namespace

bool contains_list_item(std::string_view items, std::string_view item) {
  for (std::size_t at = items.find(item); at != std::string_view::npos; at = items.find(item, at + 1)) {
    const bool begins = at == 0 || items[at - 1] == '\0';
    if (begins && at + item.size() < items.size() && items[at + item.size()] == '\0') return true;
  }
  return false;
}

bool VariantListCache::contains_variant(const Ref<const Object>& list, std::uint64_t hash,
                                        std::string_view variant) {
  const bool is_inline = list->body_piece_count() == 1;
  if (is_inline && list->body_size() <= kLongBytes) {
    ++full_scan_count_;
    return contains_list_item(list->transient_body_piece(0).view(), variant);
  }
  const auto found =
      std::find_if(indexed_lists_.begin(), indexed_lists_.end(), [&](const IndexedList& indexed) {
        return indexed.list && &indexed.list->original() == &list->original();
      });
  if (found == indexed_lists_.end()) {
    // On the first lookup in this list, scan it linearly; the hash index is built only on the second. Each
    // added variant creates a new list, so many lists are queried only once or twice.
    IndexedList& indexed = indexed_lists_[next_];
    next_ = (next_ + 1) % indexed_lists_.size();
    indexed = {list, is_inline ? std::string() : joined_pieces(*list), {}};
    ++full_scan_count_;
    return contains_list_item(indexed.items(), variant);
  }
  if (found->places.empty()) build_hash_index(*found);
  const std::string_view items = found->items();
  auto at = std::lower_bound(found->places.begin(), found->places.end(), std::pair(hash, std::uint32_t{0}));
  for (; at != found->places.end() && at->first == hash; ++at) {
    const std::string_view rest = items.substr(at->second);
    if (rest.substr(0, rest.find('\0')) == variant) return true;
  }
  return false;
}

void VariantListCache::build_hash_index(IndexedList& indexed) {
  ++full_scan_count_;
  const std::string_view items = indexed.items();
  for (std::size_t at = 0; at < items.size();) {
    const std::size_t end = std::min(items.find('\0', at), items.size());
    indexed.places.emplace_back(hash_cache_key(items.substr(at, end - at)), static_cast<std::uint32_t>(at));
    at = end + 1;
  }
  std::sort(indexed.places.begin(), indexed.places.end());
}

}  // namespace meridian::edge
