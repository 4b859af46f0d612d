#pragma once

#include <string>

#include "control-plane/log/log_store.h"
#include "lib/base/result.h"

// A node that ran on an SQLite log after its copy has come into use would accept commands that the fleet
// never gets. The file `PATH-moved` prevents that, until the log at PATH is replaced by another one.
namespace meridian::control {

// `head` is that of the log at `path`, and `target` describes the other store.
[[nodiscard]] Result<void> mark_log_as_moved(const std::string& path, const LogHead& head,
                                             const std::string& target);
// Fails with a message for the operator if the log at `path` has been moved.
[[nodiscard]] Result<void> refuse_moved_log(const std::string& path, const LogHead& head);

}  // namespace meridian::control
