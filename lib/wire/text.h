#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace meridian::wire {

// Returns true if `c` is a UTF-8 continuation byte.
inline bool is_utf8_continuation(char c) { return (static_cast<unsigned char>(c) & 0xC0U) == 0x80U; }

// Truncates `text` to at most `max_bytes` bytes at a character boundary. If the text is not valid UTF-8, its
// non-ASCII bytes become "?", because invalid bytes would expand when written as JSON.
std::string truncate_utf8(std::string_view text, std::size_t max_bytes);

// Removes the text up to and including the next separator from the front, and returns the part before the
// separator. Without a separator that is the whole text.
std::string_view consume_until(std::string_view separator, std::string_view& text);

}  // namespace meridian::wire
