#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"

// Reading and writing of small owner-only files (mode 0600), such as keys, tokens and program state.
namespace meridian {

inline constexpr std::size_t kMaxPrivateFileBytes = 128 * 1024;

// Replaces the file atomically and durably, by writing a temporary file and renaming it.
[[nodiscard]] Result<void> write_private_file(const std::string& path, std::string_view text);

// Reads an owner-only file. Returns nullopt if it does not exist. Fails if it cannot be read, is longer than
// `max_bytes`, or is accessible to other users.
[[nodiscard]] Result<std::optional<std::string>> read_private_file(
    const std::string& path, std::size_t max_bytes = kMaxPrivateFileBytes);

// Calls fsync on a directory, so that its entries survive a power loss. Returns false, with errno set, on
// failure.
bool sync_directory(const std::string& folder);

}  // namespace meridian
