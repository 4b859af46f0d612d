#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"

// Small files that only their owner can read (mode 0600): keys, tokens and the state of a program.
namespace meridian {

inline constexpr std::size_t kMaxPrivateFileBytes = 128 * 1024;

// Writes the whole file durably: to a temporary file first, which then replaces the old one.
[[nodiscard]] Result<void> write_private_file(const std::string& path, std::string_view text);

// Returns nothing if the file does not exist. Fails if the file cannot be read, is longer than `most_bytes`,
// or can be read by other users.
[[nodiscard]] Result<std::optional<std::string>> read_private_file(
    const std::string& path, std::size_t max_bytes = kMaxPrivateFileBytes);

// Makes the names in a folder survive a loss of power. Returns false, with errno set, when that fails.
bool sync_directory(const std::string& folder);

}  // namespace meridian
