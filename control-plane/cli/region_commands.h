#pragma once

#include "control-plane/cli/api_session.h"
#include "control-plane/cli/commands.h"
#include "lib/base/result.h"

namespace meridian::cli {

// These functions run `meridian region list`, `region drain`, `region restore` and `meridian why REGION`, in
// that order.
[[nodiscard]] Result<void> list_regions(ApiSession& session, const CliOptions& options);
[[nodiscard]] Result<void> drain_region(ApiSession& session, const CliOptions& options);
[[nodiscard]] Result<void> restore_region(ApiSession& session, const CliOptions& options);
[[nodiscard]] Result<void> explain_region_health(ApiSession& session, const CliOptions& options);

}  // namespace meridian::cli
