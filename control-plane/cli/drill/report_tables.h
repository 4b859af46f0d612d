#pragma once

#include <string>
#include <vector>

#include "control-plane/cli/drill/report.h"

// The tables of a report, which people see in a terminal and in a browser. Pure.
namespace meridian::drill {

enum class TextStyle : std::uint8_t { kPlain, kStrong, kFaint, kGood, kBad };

struct Cell {
  std::string text;
  TextStyle style = TextStyle::kPlain;
};

struct Table {
  std::string heading;
  std::vector<std::string> columns;     // their heads in small letters; empty: the table needs none
  std::vector<bool> right_aligned;      // of each column: it holds figures
  std::vector<std::vector<Cell>> rows;  // empty: there is nothing to show
};

Table impact_table(const ReportData& report);  // a row for each of Report::rows
Table move_table(const ReportData& report);    // clients that moved to another region
Table error_table(const ReportData& report);   // why requests failed, by place and kind of client
Table event_table(const ReportData& report);   // the timeline
Table region_table(const ReportData& report);  // each region's load, as its edges report
Table budget_table(const ReportData& report);

}  // namespace meridian::drill
