#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

#include "lib/base/hash.h"

// Hashes for the targets of purges. If two names share a hash, an object may be fetched again unnecessarily,
// and nothing worse happens: objects that match a purge are always found.
namespace meridian::edge {

// The number of a site in ObjectMeta: a hash of its name, so that it is the same after every reload and
// restart and on every edge.
inline std::uint32_t site_number(std::string_view name) {
  return static_cast<std::uint32_t>(hash_bytes(name));
}

// A product of 128 bits folded: both factors move all bits of it (wyhash, by Wang Yi).
inline std::uint64_t multiply_mix(std::uint64_t a, std::uint64_t b) {
  const auto product = static_cast<unsigned __int128>(a) * b;
  return static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64U);
}

// The hashes of a text's beginnings, all in one pass over it: whole words go into a state, and the bytes
// after the last whole word are added for each beginning.
class PrefixHash {
 public:
  PrefixHash(std::string_view text, std::uint64_t seed) : text_(text), state_(seed ^ kStart) {}
  std::string_view text() const { return text_; }
  // The hash of the first `length` bytes; lengths must not shrink from one call to the next.
  std::uint64_t hash_of_prefix(std::size_t length) {
    for (; at_ + 8 <= length; at_ += 8) state_ = multiply_mix(state_ ^ word(8), kFactor) + kStart;
    return multiply_mix(state_ ^ word(length - at_), kFactor ^ (length + 1));
  }

 private:
  static constexpr std::uint64_t kStart = 0xA0761D6478BD642FULL;
  static constexpr std::uint64_t kFactor = 0xE7037ED1A0B428DBULL;

  std::uint64_t word(std::size_t bytes) const {
    std::uint64_t value = 0;
    if (at_ + 8 <= text_.size()) {
      std::memcpy(&value, text_.data() + at_, 8);
      return bytes == 8 ? value : value & ((std::uint64_t{1} << (8 * bytes)) - 1);
    }
    if (bytes > 0) std::memcpy(&value, text_.data() + at_, bytes);
    return value;
  }

  std::string_view text_;
  std::uint64_t state_;
  std::size_t at_ = 0;
};

}  // namespace meridian::edge
