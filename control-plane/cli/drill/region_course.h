#pragma once

#include <array>
#include <optional>
#include <vector>

#include "control-plane/cli/drill/figures.h"
#include "control-plane/cli/drill/record.h"

namespace meridian::drill {

// The traffic of a region's edges before the fault, during it, and after it, by their own reports. A value is
// unset if there was no traffic. Pure.
struct RegionTraffic {
  std::array<std::optional<double>, kPhases> requests_per_s;  // at the end of each phase
  std::array<std::optional<double>, kPhases> error_share;     // 5xx, of all requests of the phase
};
// The course of each region; empty if the record has no reports.
std::vector<RegionTraffic> traffic_by_region(const DrillRecord& record, std::size_t regions);

// How much load the caches of all regions kept from the origins, by the same reports.
CacheEffectiveness fleet_cache_effectiveness(const DrillRecord& record);

}  // namespace meridian::drill
