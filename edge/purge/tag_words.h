#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace meridian::edge {

// The tags of a response, hashed once when it arrives: one word of eight bytes for each, little-endian, at
// any alignment. The lowest bit of a word tells which field the tag came in, as a 304 replaces each of them
// for itself.
class TagHashes {
 public:
  TagHashes() = default;
  // `more`: the response has further tags that are not listed, so every purge of a tag may match.
  TagHashes(std::string_view bytes, bool more) : bytes_(bytes), is_incomplete_(more) {}
  // The tags of a response that has not arrived yet.
  static TagHashes unknown() { return {{}, true}; }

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

// The hash of a tag, the same for both header fields.
std::uint64_t tag_hash(std::string_view tag);
inline std::uint64_t without_source_bit(std::uint64_t word) { return word | 1U; }
inline TagField tag_source_header(std::uint64_t word) { return static_cast<TagField>(word & 1U); }

// Collects the tags of a response. Invalid tags (wire::is_purge_tag) are left out, because no purge can name
// them.
class TagList {
 public:
  explicit TagList(std::size_t most) : max_tags_(most) {}
  // A field's value: of Surrogate-Key, tags with spaces between them; of Cache-Tag, with commas.
  void add(TagField field, std::string_view value);
  // Adds a tag that another edge has hashed. When a 304 replaces a header field, the old tags of that field
  // are left out.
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
