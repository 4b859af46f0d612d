#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

#include "lib/base/hash.h"

// Hash functions for purge targets. A hash collision only causes an unnecessary refetch; a purged object is
// never missed.
namespace meridian::edge {

// Returns a site's number in ObjectMeta: a hash of its name, so that it is the same on every edge and across
// reloads and restarts.
inline std::uint32_t site_id_from_name(std::string_view name) {
  return static_cast<std::uint32_t>(hash_bytes(name));
}

// Multiplies to 128 bits and XORs the halves, so that both factors affect all bits of the result (wyhash, by
// Wang Yi).
inline std::uint64_t multiply_mix(std::uint64_t a, std::uint64_t b) {
  const auto product = static_cast<unsigned __int128>(a) * b;
  return static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64U);
}

// Computes the hashes of a string's prefixes in one pass. Whole 8-byte words are mixed into a running state;
// the remaining bytes are added for each prefix.
class PrefixHasher {
 public:
  PrefixHasher(std::string_view text, std::uint64_t seed) : text_(text), state_(seed ^ kStart) {}
  std::string_view text() const { return text_; }
  // Returns the hash of the first `length` bytes. `length` must not decrease between calls.
  std::uint64_t hash_of_prefix(std::size_t length) {
    for (; at_ + 8 <= length; at_ += 8)
      state_ = multiply_mix(state_ ^ load_next_bytes_as_u64(8), kFactor) + kStart;
    return multiply_mix(state_ ^ load_next_bytes_as_u64(length - at_), kFactor ^ (length + 1));
  }

 private:
  static constexpr std::uint64_t kStart = 0xA0761D6478BD642FULL;
  static constexpr std::uint64_t kFactor = 0xE7037ED1A0B428DBULL;

  std::uint64_t load_next_bytes_as_u64(std::size_t bytes) const {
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
