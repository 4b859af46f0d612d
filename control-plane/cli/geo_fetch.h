#pragma once

#include "control-plane/cli/commands.h"
#include "lib/base/result.h"

namespace meridian::cli {

// Fetches free country or city data from GitHub Releases or an npm registry, and installs them with their
// licence. A concurrent reader finds the old file or the new one.
[[nodiscard]] Result<void> fetch_geo_databases(const Options& options);

}  // namespace meridian::cli
