#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace meridian::edge {

// A non-owning view of a response's purge tags, which are hashed once on arrival. Each tag is one unaligned
// little-endian 8-byte word.
//
// A word's lowest bit tells whether the tag came from Surrogate-Key or Cache-Tag. That is needed because a
// 304 replaces each header's tags separately.
class TagHashes {
 public:
  TagHashes() = default;
  // `more` is true if the response has further tags that are not listed, so that any tag purge may match.
  TagHashes(std::string_view bytes, bool more) : bytes_(bytes), is_incomplete_(more) {}
  // Returns a placeholder that matches every tag purge. Used while a response has not arrived, so its tags
  // are unknown.
  static TagHashes matching_any_tag() { return {{}, true}; }

  std::size_t size() const { return bytes_.size() / sizeof(std::uint64_t); }
  bool is_incomplete() const { return is_incomplete_; }
  bool empty() const { return bytes_.empty() && !is_incomplete_; }
  std::string_view bytes() const { return bytes_; }
  std::uint64_t operator[](std::size_t index) const {
    std::uint64_t word = 0;
    std::memcpy(&word, bytes_.data() + index * sizeof word, sizeof word);
    return word;
  }

 private:
  std::string_view bytes_;
  bool is_incomplete_ = false;
};

enum class TagField : std::uint8_t { kSurrogateKey, kCacheTag };

// Returns the hash of a tag, which is the same for Surrogate-Key and Cache-Tag.
std::uint64_t tag_hash(std::string_view tag);
inline std::uint64_t normalize_tag_hash(std::uint64_t word) { return word | 1U; }
inline TagField tag_source_header(std::uint64_t word) { return static_cast<TagField>(word & 1U); }

// Collects the tags of a response. Invalid tags (wire::is_valid_purge_tag) are left out, because no purge can
// name them.
class TagList {
 public:
  explicit TagList(std::size_t max_tags) : max_tags_(max_tags) {}
  // Adds the tags in a header value: space-separated for Surrogate-Key, comma-separated for Cache-Tag.
  void add(TagField field, std::string_view value);
  // Adds a tag that is already hashed. Such tags come from a peer edge, or from the stored response when a
  // 304 does not replace their header.
  void add_hash(std::uint64_t word);
  void set_incomplete() { is_incomplete_ = true; }

  TagHashes view() const { return {words_, is_incomplete_}; }
  bool has_overflowed() const { return has_overflowed_; }

 private:
  std::size_t max_tags_;
  std::string words_;
  bool is_incomplete_ = false;
  bool has_overflowed_ = false;
};

}  // namespace meridian::edge
