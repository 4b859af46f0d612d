#pragma once

#include "deploy/lab/layout.h"
#include "deploy/lab/options.h"

namespace meridian::lab {

// Builds the lab layout from the command line: reads and validates the named files, finds the GeoIP
// databases, and resolves the --origin hosts. Errors name the file or option.
[[nodiscard]] Result<LabLayout> load_lab_layout(const LabOptions& plan);

}  // namespace meridian::lab
