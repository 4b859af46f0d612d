#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

// The lab's state directory, which holds every file that the lab writes.
namespace meridian::lab {

// Returns the path of the Unix socket that accepts lab commands.
std::string control_socket_path(const std::string& folder);

// Creates the state directory, or empties it if an earlier lab left it behind. Fails if it contains unrelated
// files or is in use by a running lab.
[[nodiscard]] Result<void> prepare_state_folder(const std::string& folder);

// Replaces a file atomically, so that a concurrent reader sees either the old or the new text.
[[nodiscard]] Result<void> replace_file_atomically(const std::string& path, std::string_view text);

}  // namespace meridian::lab
