#pragma once

#include <string>
#include <vector>

#include "config/drill_budget.h"
#include "control-plane/cli/drill/drill_analyzer.h"

namespace meridian::drill {

// The result of comparing a drill's measurement with one limit of its budget.
struct DrillLimitResult {
  std::string limit_key;    // key in the budget file, such as "errors" or "bystanders.blackout"
  std::string result_text;  // result text, such as "2.1 % of 5,400 requests failed, allowed: 0.1 %"
  bool is_exceeded = false;
  // True if the limit was not exceeded, but there were too few requests to prove that it holds.
  bool is_unproven = false;
};

// Compares a failure drill's impact on clients with the limits in `budget`. Each client is subject to the
// first of these limits that is set:
// 1. The limit for bystanders (clients outside the faulty region), if it is one.
// 2. The limit for its ClientKind.
// 3. The limit for all clients.
//
// `min_us` is for checks while the drill runs. Error rates are divided by at least the number of requests
// sent in that time, so that one early failure does not exceed the budget.
std::vector<DrillLimitResult> check_budget(const config::FailureDrillBudget& budget,
                                           const DrillAnalyzer& analyzer, std::int64_t min_us = 0);

}  // namespace meridian::drill
