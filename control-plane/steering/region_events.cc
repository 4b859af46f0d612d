#include "control-plane/steering/region_events.h"

#include <algorithm>

#include "control-plane/steering/usable_addresses.h"

namespace meridian::control::steering {
namespace {

void set_faults(const std::vector<wire::AddressFault>& faults, Region& region) {
  region.capacity /= usable_capacity_fraction(region);
  region.faults = faults;
  region.capacity *= usable_capacity_fraction(region);
}

}  // namespace

void apply_health_verdict(const wire::RegionHealthVerdict& verdict, SteeringSnapshot& to) {
  const auto region = std::find_if(to.regions.begin(), to.regions.end(),
                                   [&](const Region& each) { return each.name == verdict.region; });
  if (region == to.regions.end()) return;
  region->health = verdict.state;
  region->relapses = verdict.relapses;
  region->is_last_resort = verdict.is_last_resort;
  region->unreachable_from = verdict.unreachable_from;
  set_faults(verdict.faults, *region);
}

void apply_drains(const wire::Drains& drains, SteeringSnapshot& to) {
  for (Region& region : to.regions) {
    const auto drain = drains.find(region.name);
    region.draining = drain != drains.end();
    region.drains_at_once = region.draining && drain->second.at_once;
    region.is_withheld = region.draining && drain->second.is_withheld;
  }
}

SteeringSnapshot with_region_health_and_drains(const SteeringSnapshot& now, SteeringSnapshot other) {
  other.now_ms = now.now_ms;
  for (Region& region : other.regions) {
    const auto known = std::find_if(now.regions.begin(), now.regions.end(),
                                    [&](const Region& each) { return each.name == region.name; });
    if (known == now.regions.end()) continue;
    region.health = known->health;
    region.relapses = known->relapses;
    region.is_last_resort = known->is_last_resort;
    region.unreachable_from = known->unreachable_from;
    region.draining = known->draining;
    region.drains_at_once = known->drains_at_once;
    region.is_withheld = known->is_withheld;
    set_faults(known->faults, region);
  }
  return other;
}

}  // namespace meridian::control::steering
