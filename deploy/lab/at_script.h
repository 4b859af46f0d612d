#pragma once

#include <vector>

#include "deploy/lab/configurations.h"
#include "deploy/lab/network.h"

namespace meridian::lab {

// Writes the script "at" into the lab's state directory. The script runs a command inside a lab network
// namespace, with that network's first resolver and the fleet's credentials.
[[nodiscard]] Result<void> write_at_script(const LabLayout& layout, const LabPaths& folders,
                                           const std::vector<LabNetwork>& networks);

}  // namespace meridian::lab
