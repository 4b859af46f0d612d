#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "control-plane/drill/report/report.h"

namespace meridian::drill {

// The circumstances of a drill that limit what its figures show.
struct DrillConditions {
  std::int64_t timeout_ms = 0;  // of a request
  bool was_cut_short = false;
  bool was_overloaded = false;                      // see CpuPressure
  std::vector<std::string> unsettled_regions = {};  // see fetch_unsettled_regions()
  std::string only_site = {};                       // the drilled site, if the fleet has others
};

// Makes the report claim no more than the drill has shown: adds its warnings, and marks the limits of the
// budget that it has not tested. Returns why the drill is incomplete, or "".
std::string qualify_report(const DrillConditions& conditions, DrillReportData& report);

}  // namespace meridian::drill
