#pragma once

#include <string_view>
#include <vector>

// Patterns in which "*" matches any characters, also none, and every other character matches itself.
namespace meridian::http {

bool matches_pattern(std::string_view pattern, std::string_view text);

// The same; `stars` gets the text that each "*" has matched. Each matches as little as possible, except the
// last one, which matches what remains.
bool match_pattern_with_captures(std::string_view pattern, std::string_view text,
                                 std::vector<std::string_view>& stars);

}  // namespace meridian::http
