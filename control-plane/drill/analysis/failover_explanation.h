#pragma once

#include "control-plane/drill/analysis/diagnosis.h"

namespace meridian::drill {

// Names the step of the failover that took longest or did not happen. Some requests must have failed.
FailureCause explain_failed_requests(const LabDeployment& setup, const FaultEvidence& evidence);

}  // namespace meridian::drill
