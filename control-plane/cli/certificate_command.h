#pragma once

#include "control-plane/cli/commands.h"

namespace meridian::cli {

// Runs `meridian certificates`: lists the certificates of the fleet, or of the edge whose admin address is
// given.
[[nodiscard]] Result<void> show_certificates(const CliOptions& options);

}  // namespace meridian::cli
