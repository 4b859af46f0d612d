#pragma once

#include <vector>

#include "control-plane/cli/doctor/findings.h"

namespace meridian::doctor {

// Returns the findings with each cause listed once. The fleet's list of problems goes before an edge's list,
// and both go before the doctor's own checks. The finding that remains gets the higher level.
std::vector<DiagnosticFinding> without_duplicate_causes(std::vector<DiagnosticFinding> findings);

}  // namespace meridian::doctor
