#pragma once

#include <vector>

#include "control-plane/cli/drill/diagnosis.h"
#include "control-plane/cli/drill/report.h"

namespace meridian::drill {

// Extracts the evidence for a diagnosis from a drill's samples and timeline. The fault must have begun. The
// caller must fill in `limit_us`, `hurt_share` and `verdict` of the result.
FaultEvidence collect_evidence(const DrillTopology& world, const DrillMeasurements& record,
                               const std::vector<TimelineEvent>& events);

}  // namespace meridian::drill
