#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

namespace meridian::edge {

// Returns the bit that represents a prefix length in a 64-bit set of lengths: bit (length - 1) modulo 64.
constexpr std::uint64_t bitmask_for_prefix_length(std::size_t length) {
  return std::uint64_t{1} << ((length - 1) % 64);
}

// `lengths` is a bit set of prefix lengths; see bitmask_for_prefix_length(). Returns the smallest length in
// it that is greater than `length`. For an empty set, returns an arbitrary greater length.
constexpr std::size_t next_prefix_length_in_set(std::uint64_t lengths, std::size_t length) {
  return length + 1 +
         static_cast<std::size_t>(std::countr_zero(std::rotr(lengths, static_cast<int>(length % 64))));
}

inline constexpr std::size_t kSlashBlock = 64;

// Returns a bit mask of the "/" characters in up to kSlashBlock bytes starting at `at`. The lowest bit stands
// for the first byte.
inline std::uint64_t slash_position_bitmask(std::string_view key, std::size_t at) {
  std::uint64_t found = 0;
  const std::size_t end = std::min(at + kSlashBlock, key.size());
  std::size_t i = at;
#if defined(__SSE2__)
  constexpr std::size_t kStep = 16;
  const auto found_at = [&](std::size_t from) {
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(key.data() + from));
    return std::uint64_t{
        static_cast<std::uint32_t>(_mm_movemask_epi8(_mm_cmpeq_epi8(bytes, _mm_set1_epi8('/'))))};
  };
  for (; i + kStep <= end; i += kStep) found |= found_at(i) << (i - at);
  // Fewer than 16 bytes remain. Load the last 16 bytes, to avoid reading past the end, and shift out those
  // already scanned.
  if (i < end && end >= kStep) return found | found_at(end - kStep) >> (i + kStep - end) << (i - at);
#endif
  for (; i < end; ++i) found |= std::uint64_t{key[i] == '/'} << (i - at);
  return found;
}

}  // namespace meridian::edge
