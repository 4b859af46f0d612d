#pragma once

#include <string>

#include "control-plane/cli/commands.h"
#include "control-plane/cli/session.h"

namespace meridian::cli {

// The commands `meridian config ...`. config check needs no server.
[[nodiscard]] Result<void> check_config(const Options& options);
[[nodiscard]] Result<void> run_config_command(ApiSession& session, const Options& options);

// A plan of the API as text: the changes, and the edges that they affect.
std::string format_config_plan(const wire::Json& plan);
// The progress of a roll-out as text.
std::string format_rollout_status(const wire::Json& status);

}  // namespace meridian::cli
