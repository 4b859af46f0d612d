#pragma once

#include <string>
#include <string_view>

#include "config/edge_config.h"
#include "lib/base/result.h"

// Applies the fleet configuration's access requirements (`require`) on one edge.
namespace meridian::config {

// Checks that the key and user files that the sites name exist on this machine, which
// build_effective_edge_config() does not check. `config` must have been built from `document`; errors give
// the position in it.
[[nodiscard]] Result<void> check_access_files(const EdgeConfig& config, std::string_view fleet_config_text,
                                              const std::string& name);

// Adds the access requirements of the fleet configuration `document`, as extra rules, to the sites in `to`
// that serve the same hosts but lack them. Returns true if any was added, and false if none was or `document`
// is invalid.
bool add_access_requirements(std::string_view fleet_config_text, EdgeConfig& to);

}  // namespace meridian::config
