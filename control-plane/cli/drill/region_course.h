#pragma once

#include <array>
#include <optional>
#include <vector>

#include "control-plane/cli/drill/figures.h"
#include "control-plane/cli/drill/record.h"

namespace meridian::drill {

// The traffic of a region's edges before the fault, during it, and after it, by their own reports. A value is
// unset if there was no traffic. Pure.
struct RegionCourse {
  std::array<std::optional<double>, kPhases> requests_per_s;  // at the end of each phase
  std::array<std::optional<double>, kPhases> error_share;     // 5xx, of all requests of the phase
};
// The course of each region; empty if the record has no reports.
std::vector<RegionCourse> region_courses(const Record& record, std::size_t regions);

// How much load the caches of all regions kept from the origins, by the same reports.
Warmth fleet_warmth(const Record& record);

}  // namespace meridian::drill
