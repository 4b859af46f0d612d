#pragma once

#include <string_view>

namespace meridian::origin {

// Returns true if the whole path matches the glob. `?` matches one character and `*` any characters within a
// segment; `**` also matches across segments. Runs in O(pattern length * path length).
bool glob_matches(std::string_view pattern, std::string_view path);

}  // namespace meridian::origin
