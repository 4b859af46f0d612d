#pragma once

#include <cstdint>

#include "tests/health/faults/schedule.h"

namespace meridian::faults {

// Draws one fault in a fleet that already runs in a degraded state, as fleets do for hours or days: without
// the control plane, a region, an edge or a name server, or with an origin that does not admit one region.
Schedule draw_degraded_schedule(std::uint64_t seed);

}  // namespace meridian::faults
