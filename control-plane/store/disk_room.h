#pragma once

#include <cstdint>
#include <string>

namespace meridian::control {

// Returns an error message if the disk that holds `path` has no room for `bytes`, or "" if no shortage is
// found. With `tries`, also allocates the space for a moment, because only that reveals a quota. Blocks.
std::string check_free_space(const std::string& path, std::uint64_t bytes, bool try_allocate);

}  // namespace meridian::control
