#pragma once

#include <span>
#include <string>

#include "control-plane/steering/snapshot.h"

// Events that change regions after the document that names them. Pure functions.
namespace meridian::control::steering {

// A region that the snapshot does not have is skipped.
void apply_health_verdict(const wire::Verdict& verdict, SteeringSnapshot& to);
// `regions`: the names of all that drain.
void set_draining(std::span<const std::string> regions, SteeringSnapshot& to);

// The regions and sites of another document, at the same time and with the regions' current verdicts and
// drains.
SteeringSnapshot with_runtime_state_of(const SteeringSnapshot& now, SteeringSnapshot other);

}  // namespace meridian::control::steering
