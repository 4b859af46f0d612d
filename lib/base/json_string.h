#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace meridian {

// Returns the length of the UTF-8 character at `at`, or 0 if it is invalid (RFC 3629 section 4).
std::size_t utf8_character_length(std::string_view text, std::size_t at);

// Returns false if `text` has only ASCII characters that a JSON string may contain as they are.
bool needs_json_escapes(std::string_view text);

// Appends `text` as a JSON string with its quotes; invalid UTF-8 becomes U+FFFD.
void append_json_quoted(std::string_view text, std::string& to);

}  // namespace meridian
