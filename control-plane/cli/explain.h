#pragma once

#include "control-plane/cli/commands.h"
#include "lib/base/result.h"

namespace meridian::cli {

// `meridian explain`: to which region a client is sent, and why.
[[nodiscard]] Result<void> explain_steering(const Options& options);

}  // namespace meridian::cli
