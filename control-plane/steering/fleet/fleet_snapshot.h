#pragma once

#include "config/fleet_config.h"
#include "control-plane/steering/snapshot.h"

// The regions and sites of a fleet's document, as input for steering.
namespace meridian::control::steering {

// With all regions up, and the demand of each area in proportion to its people. The caller sets `now_ms`.
SteeringSnapshot make_steering_snapshot(const config::FleetConfig& fleet);

RegionConstraint site_region_constraint(const config::SiteConfig& site);

}  // namespace meridian::control::steering
