#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace meridian::wire {

// Whether a byte of UTF-8 continues a character that began before it.
inline bool is_utf8_continuation(char c) { return (static_cast<unsigned char>(c) & 0xC0U) == 0x80U; }

// The longest beginning of a text that fits into `most` bytes: without half a character at the end, and as
// valid UTF-8, because invalid bytes would take more space when written.
std::string truncate_utf8(std::string_view text, std::size_t max_bytes);

// Removes the text up to and including the next separator from the front, and returns the part before the
// separator. Without a separator that is the whole text.
std::string_view consume_until(std::string_view separator, std::string_view& text);

}  // namespace meridian::wire
