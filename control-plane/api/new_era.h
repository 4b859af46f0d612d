#pragma once

#include <functional>
#include <string>

#include "control-plane/api/edge_streams.h"
#include "control-plane/cluster/cluster_log.h"
#include "lib/base/logger.h"

namespace meridian::control {

// Starts a new era (log generation) after the log has lost entries and will reuse their numbers. Everything
// that edges have cached then counts as older than the next purge. `author` is the follower that had read the
// lost entries, up to `from`; the command is appended in its name. Calls `done` on failure, or once any
// follower's command has started the era.
void begin_new_log_era(ClusterLog& log, LogCommand author, const EdgeEventStreams::Position& from,
                       const Logger& logger, std::function<void(Result<void>)> done);

}  // namespace meridian::control
