#pragma once

#include "control-plane/cli/commands.h"
#include "control-plane/cli/session.h"
#include "lib/base/result.h"

namespace meridian::cli {

// Lists the entries of the log, or follows it.
[[nodiscard]] Result<void> show_log(ApiSession& session, const Options& options);

}  // namespace meridian::cli
