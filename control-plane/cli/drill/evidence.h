#pragma once

#include <vector>

#include "control-plane/cli/drill/diagnosis.h"
#include "control-plane/cli/drill/report.h"

namespace meridian::drill {

// Extracts the evidence from the samples and timeline of a drill whose fault has begun. The caller must set
// `limit_us`, `hurt_share` and `verdict`.
FaultEvidence collect_evidence(const DrillTopology& world, const DrillRecord& record,
                               const std::vector<TimelineEvent>& events);

}  // namespace meridian::drill
