#pragma once

#include <string>
#include <vector>

#include "config/drill_budget.h"
#include "control-plane/cli/drill/drill_analyzer.h"

namespace meridian::drill {

// The result of comparing a drill's measurement with one limit of its budget.
struct BudgetCheck {
  std::string limit_key;    // key in the budget file, such as "errors" or "bystanders.blackout"
  std::string result_text;  // result text, such as "2.1 % of 5,400 requests failed, allowed: 0.1 %"
  bool is_exceeded = false;
  // True if the limit was not exceeded, but there were too few requests to prove that it holds.
  bool is_unproven = false;
};

// Compares a drill's impact on clients with its budget. The most specific limit applies to each client: the
// limit for bystanders (clients outside the faulty region), then for the client's kind, then for all clients.
// While the drill runs, error rates are computed over at least the number of requests sent in `min_us`.
std::vector<BudgetCheck> check_budget(const config::FailureDrillBudget& budget, const DrillAnalyzer& analyzer,
                                      std::int64_t min_us = 0);

}  // namespace meridian::drill
