#pragma once

#include <string>
#include <vector>

#include "control-plane/cli/drill/report.h"

// The tables of a drill report, shared by the terminal and HTML output.
namespace meridian::drill {

enum class TextStyle : std::uint8_t { kPlain, kStrong, kFaint, kGood, kBad };

struct Cell {
  std::string text;
  TextStyle style = TextStyle::kPlain;
};

struct Table {
  std::string heading;
  std::vector<std::string> columns;     // column headers in lower case; empty if the table has none
  std::vector<bool> right_aligned;      // per column, true if it is right-aligned (numeric)
  std::vector<std::vector<Cell>> rows;  // the table is omitted if this is empty
};

Table impact_table(const ReportData& report);  // one row per entry of EdgeStatusReport::rows
Table move_table(const ReportData& report);    // lists the clients that moved to another region
Table error_table(const ReportData& report);   // lists failure reasons by place and client kind
Table event_table(const ReportData& report);   // lists the timeline events
Table region_table(const ReportData& report);  // lists each region's load, as reported by its edges
Table budget_table(const ReportData& report);

}  // namespace meridian::drill
