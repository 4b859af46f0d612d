#pragma once

#include "control-plane/cli/api_session.h"
#include "control-plane/cli/commands.h"

namespace meridian::cli {

// Runs the `meridian edge` and `meridian authority` subcommands.
[[nodiscard]] Result<void> run_edge_command(ApiSession& session, const Options& options);
bool is_edge_command(Options::Command command);

// Lists the dead letters: purges that an edge had to widen, so that it removed more than they named.
[[nodiscard]] Result<void> show_purge_dead_letters(ApiSession& session, const Options& options);

}  // namespace meridian::cli
