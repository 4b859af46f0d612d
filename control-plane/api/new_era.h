#pragma once

#include <functional>
#include <string>

#include "control-plane/api/edge_streams.h"
#include "control-plane/cluster/cluster_log.h"
#include "lib/base/logger.h"

namespace meridian::control {

// Starts a new era (log generation) after the log has lost entries and will reuse their sequence numbers.
// Edges add the era to sequence numbers, so later purges still apply to everything cached before.
//
// The era entry is appended in the name of `author`, the edge that had read the lost entries up to `from`.
// Calls `done` on failure, or once the era has started, even if another edge's request started it.
void begin_new_log_generation(ClusterLog& log, LogCommand author, const EdgeEventStreams::Position& from,
                              const Logger& logger, std::function<void(Result<void>)> done);

}  // namespace meridian::control
