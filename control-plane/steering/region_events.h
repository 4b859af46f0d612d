#pragma once

#include "control-plane/steering/snapshot.h"
#include "lib/wire/region_drain.h"

// Applies runtime events (health verdicts and drains) to the regions of a steering snapshot.
namespace meridian::control::steering {

// Applies a health verdict to its region. Does nothing if the snapshot has no such region.
void apply_health_verdict(const wire::RegionHealthVerdict& verdict, SteeringSnapshot& to);
// Marks exactly these regions as draining.
void apply_drains(const wire::Drains& drains, SteeringSnapshot& to);

// Copies the time, health verdicts and drains from the snapshot `now` into `other`, and returns it. `other`
// may come from a different fleet configuration.
SteeringSnapshot with_region_health_and_drains(const SteeringSnapshot& now, SteeringSnapshot other);

}  // namespace meridian::control::steering
