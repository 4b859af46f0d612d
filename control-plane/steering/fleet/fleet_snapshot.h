#pragma once

#include "config/fleet_config.h"
#include "control-plane/steering/snapshot.h"

// The regions and sites of a fleet's document, as input for steering.
namespace meridian::control::steering {

// With all regions up, and the demand of each area in proportion to its people. The caller sets `now_ms`.
Snapshot snapshot_of(const config::FleetConfig& fleet);

Fence fence_of(const config::SiteConfig& site);

}  // namespace meridian::control::steering
