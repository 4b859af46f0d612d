#pragma once

#include <map>
#include <string>

#include "tests/health/faults/schedule.h"

namespace meridian::faults {

// Returns the regions that the control plane must report at Schedule::end_ms, each with its symptom. Their
// clients have failed for 30 s under an exemption, and a program that sees the symptom reaches a control
// node.
std::map<std::string, std::string> expected_doubts(const Schedule& schedule);

}  // namespace meridian::faults
