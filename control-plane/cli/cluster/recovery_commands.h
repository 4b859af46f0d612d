#pragma once

#include "control-plane/cli/client/api_session.h"
#include "control-plane/cli/commands.h"

namespace meridian::cli {

// The commands `meridian recovery`, and its `keep` and `discard`.
[[nodiscard]] Result<void> show_recovery(ApiSession& session, const CliOptions& options);
[[nodiscard]] Result<void> decide_recovery(ApiSession& session, const CliOptions& options);

// Warns if the fleet keeps a newer state than the log's. Call it from commands that show the log's state.
void warn_of_restored_log(ApiSession& session);
// Fails if the fleet holds another configuration than the log.
[[nodiscard]] Result<void> refuse_if_config_is_held(ApiSession& session);

}  // namespace meridian::cli
