#pragma once

#include "control-plane/cli/commands.h"
#include "control-plane/drill/run_drill.h"
#include "lib/base/result.h"

namespace CLI {
class App;
}

namespace meridian::cli {

// Registers the subcommands of `meridian drill`.
void add_drill_commands(CLI::App& app, CliOptions& options);
[[nodiscard]] Result<void> run_drill(const CliOptions& options);
// Runs a failover drill on the real fleet: prints which clients would move, and proceeds only with
// --i-mean-it.
[[nodiscard]] Result<drill::DrillResult> run_fleet_drill(const CliOptions& options,
                                                         const drill::ApiClientFactory& open_fleet,
                                                         bool has_colours);

}  // namespace meridian::cli
