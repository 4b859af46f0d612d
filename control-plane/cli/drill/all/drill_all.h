#pragma once

#include "control-plane/cli/drill/rehearse.h"

namespace meridian::drill {

// `meridian drill all`: tries every single failure of a fleet in labs, and reports progress on standard
// error.
[[nodiscard]] Result<DrillResult> run_all_drills(const DrillOptions& plan, bool has_colours);

}  // namespace meridian::drill
