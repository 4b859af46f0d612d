#pragma once

#include <string>

#include "control-plane/cluster/cluster_log.h"
#include "lib/wire/fleet_config.h"

// Builds and appends the log entries for versions of the fleet configuration. Used by the API, and by the
// leader for rollbacks.
namespace meridian::control {

// Returns the default rollback target: the version that was active before the current version, or before the
// version being rolled out. Returns nullptr if there is none.
const ConfigVersion* default_rollback_version(const ConfigHistory& history);

// Builds the log entry for a new configuration version with its full text; append_config() splits the text
// into parts.
wire::ConfigLogEntry make_config_entry(const ConfigHistory& history, std::string text, std::string message);
// Builds the log entry for a new version that restores the text of `to` on all edges at once.
wire::ConfigLogEntry make_rollback_entry(const ConfigHistory& history, const ConfigVersion& to,
                                         std::string message);

// Appends a configuration version to the log. A long text is split over several entries. Every entry copies
// the caller's identity from `prototype`; only the last one gets its idempotency key.
//
// Calls `done` once. Fails with kInvalid if another version was appended first.
void append_config(ClusterLog& log, const LogCommand& prototype, wire::ConfigLogEntry entry,
                   ClusterLog::AppendCallback done);

// Returns the commands that append_config() appends.
std::vector<LogCommand> make_config_commands(const LogCommand& prototype, wire::ConfigLogEntry entry);

}  // namespace meridian::control
