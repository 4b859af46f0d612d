#pragma once

#include <string>
#include <string_view>

#include "config/load/diagnostics.h"
#include "config/schema/fleet_config.h"

// Restricts the files that a fleet configuration may name on an edge to that edge's `allow_files`.
namespace meridian::config {

// The folder that new edges allow.
inline constexpr std::string_view kFleetFilesFolder = "/etc/meridian/files";

bool allows_all_files(const EdgeConfig& local);
// Returns true if `file` is the placeholder of a secret, or lies in an allowed folder after symbolic links
// are resolved. For a folder, the same must hold for its entries.
bool is_file_allowed(const std::string& file, const EdgeConfig& local);
// Call this before secrets are resolved, and before any file is read.
void check_allowed_files(const FleetConfig& fleet, const EdgeConfig& local, Diagnostics& problems);

}  // namespace meridian::config
