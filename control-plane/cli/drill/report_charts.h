#pragma once

#include <string>
#include <string_view>

#include "control-plane/cli/drill/report.h"

// The charts of a report, as HTML sections. Both have the same time axis, on which the fault begins at 0 as
// in the timeline. The fault must have begun. Pure.
namespace meridian::drill {

// The CSS rules that the charts need.
std::string_view chart_style();
std::string region_chart(const ReportData& report);
std::string latency_chart(const ReportData& report);

}  // namespace meridian::drill
