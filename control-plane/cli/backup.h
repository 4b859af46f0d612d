#pragma once

#include "control-plane/cli/commands.h"
#include "control-plane/cli/session.h"

namespace meridian::cli {

// Saves a backup of the log in a file, which it replaces only by a whole and sound one.
[[nodiscard]] Result<void> save_backup(ApiSession& session, const Options& options);

}  // namespace meridian::cli
