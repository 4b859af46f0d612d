#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

// The folder with everything that a world writes.
namespace meridian::lab {

// The file of the socket that takes commands.
std::string control_socket_path(const std::string& folder);

// Makes the folder, or empties it if an earlier lab has left it behind. Refuses a folder with other files,
// and one that a running lab uses.
[[nodiscard]] Result<void> prepare_state_folder(const std::string& folder);

// A concurrent reader of the file gets the old text or the new one, whole.
[[nodiscard]] Result<void> replace_file_atomically(const std::string& path, std::string_view text);

}  // namespace meridian::lab
