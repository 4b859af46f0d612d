#pragma once

#include "control-plane/cli/commands.h"
#include "lib/base/result.h"

namespace meridian::cli {

// The commands `meridian map ...`: by a fleet's document, or by the control plane's current state.
[[nodiscard]] Result<void> show_map(const Options& options);
[[nodiscard]] Result<void> compare_maps(const Options& options);

}  // namespace meridian::cli
