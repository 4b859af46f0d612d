#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "control-plane/drill/all/catalogue.h"

namespace meridian::drill {

// Draws the failures of `meridian drill random`: a network fault, which every third time comes with a second
// one or with the fault of a program. The sequence depends only on the seed and the fleet, so a longer search
// begins with the failures of a shorter one. Does no I/O.
std::vector<FailureTrial> draw_failure_trials(const LabDeployment& setup, const DrillOptions& plan,
                                              std::uint64_t seed, std::size_t count);

}  // namespace meridian::drill
