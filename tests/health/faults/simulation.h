#pragma once

#include <cstdint>

#include "tests/health/faults/client_oracle.h"

namespace meridian::faults {

// Runs a fleet through the schedule. The seed decides on timing and on lost packets.
Outcome simulate(const Schedule& schedule, std::uint64_t seed, bool prints_trace = false);

}  // namespace meridian::faults
