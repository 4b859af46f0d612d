#pragma once

#include "control-plane/cli/commands.h"
#include "control-plane/cli/session.h"

namespace meridian::cli {

// The commands about edges and the cluster's authority.
[[nodiscard]] Result<void> run_edge_command(ApiSession& session, const Options& options);
bool is_edge_command(Options::Command command);

// Lists the purges that edges had to widen.
[[nodiscard]] Result<void> show_dead_letters(ApiSession& session, const Options& options);

}  // namespace meridian::cli
