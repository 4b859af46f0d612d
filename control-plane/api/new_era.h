#pragma once

#include <functional>
#include <string>

#include "control-plane/api/edge_streams.h"
#include "control-plane/cluster/cluster_log.h"

namespace meridian::control {

// Begins a new era, because the log has lost entries and now uses their numbers again. Everything that edges
// have stored until now is then older than the next purge. `author`: the follower that has read the lost
// entries up to `from`, in whose name the command is appended. Calls `done` when the era has begun, by this
// command or by that of another follower; or with the error.
void begin_era(ClusterLog& log, LogCommand author, const EdgeStreams::Position& from,
               const std::function<void(const std::string&)>& say, std::function<void(Result<void>)> done);

}  // namespace meridian::control
