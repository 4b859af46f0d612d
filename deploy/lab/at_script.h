#pragma once

#include <vector>

#include "deploy/lab/configurations.h"
#include "deploy/lab/network.h"

namespace meridian::lab {

// Writes DIR/at, a command that runs another one in a network: with the network's first resolver, and with
// the login of the fleet.
[[nodiscard]] Result<void> write_at_script(const LabLayout& layout, const LabPaths& folders,
                                           const std::vector<LabNetwork>& networks);

}  // namespace meridian::lab
