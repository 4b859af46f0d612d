#pragma once

#include <cstdint>
#include <string>

namespace meridian::control {

// Returns an error message if the disk that holds `path` has less than `bytes` free, or "" if no shortage is
// found. If `try_allocate` is true, also briefly allocates the space, because only that reveals a quota.
// Blocks.
std::string low_disk_space_message(const std::string& path, std::uint64_t bytes, bool try_allocate);

}  // namespace meridian::control
