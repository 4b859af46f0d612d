#pragma once

#include <cstdint>
#include <string>

#include "origin/server/faults.h"

namespace meridian::origin {

// Returns the body for GET /faults: {"faults": [{"fault": {...}, "hits": 3, "active": true}, ...]}. Each
// `fault` is in the format that PUT accepts, without default values. `active` is true if the fault would
// apply to a request now.
std::string format_faults_as_json(const FaultSet& faults, std::int64_t now_ms);

}  // namespace meridian::origin
