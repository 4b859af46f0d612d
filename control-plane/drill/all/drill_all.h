#pragma once

#include "control-plane/drill/run_drill.h"

namespace meridian::drill {

// Implements `meridian drill all` and `meridian drill random`: injects each failure of a fleet in a lab, and
// reports progress on standard error.
[[nodiscard]] Result<DrillResult> run_all_drills(const DrillOptions& plan, bool has_colours);

}  // namespace meridian::drill
