#pragma once

#include <string>

#include "config/control_config.h"
#include "lib/base/result.h"

namespace meridian::control {

// Where a node without etcd has its log.
std::string sqlite_log_path(const config::ControlConfig& config);

// Puts a backup in the place of the log of this node, which must be stopped. Returns a sentence for the
// operator.
[[nodiscard]] Result<std::string> restore_node_log(const config::ControlConfig& config,
                                                   const std::string& backup);

}  // namespace meridian::control
