#pragma once

#include "deploy/lab/layout.h"
#include "deploy/lab/options.h"

namespace meridian::lab {

// Reads and checks the files that the command line names, finds the GeoIP databases, and resolves the hosts
// of --origin. Errors name the file or the option.
[[nodiscard]] Result<LabLayout> load_layout(const LabOptions& plan);

}  // namespace meridian::lab
