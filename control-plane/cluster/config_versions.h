#pragma once

#include <string>

#include "control-plane/cluster/cluster_log.h"
#include "lib/wire/fleet_config.h"

// Versions of the fleet's configuration as entries of the log: the API appends them, and so does the leader
// when it rolls one back.
namespace meridian::control {

// The version that a rollback restores by default: the one that was in force before the current
// one, or before the one that is being rolled out. Returns nullptr if there is none.
const ConfigVersion* default_rollback_version(const ConfigHistory& history);

// The entry of a new version, with its whole text; append_config() cuts it.
wire::ConfigEntry make_config_entry(const ConfigHistory& history, std::string text, std::string message);
// The entry of a new version with the text of `to`, which every edge gets at once.
wire::ConfigEntry make_rollback_entry(const ConfigHistory& history, const ConfigVersion& to,
                                      std::string message);

// Appends a version, its pieces first. `like` has the author and so on, and the key of the entry that counts.
// Calls `done` once. kInvalid: another version has come first, and this one no longer follows.
void append_config(ClusterLog& log, const LogCommand& prototype, wire::ConfigEntry entry,
                   ClusterLog::AppendCallback done);

}  // namespace meridian::control
