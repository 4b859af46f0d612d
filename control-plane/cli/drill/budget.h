#pragma once

#include <string>
#include <vector>

#include "config/drill_budget.h"
#include "control-plane/cli/drill/figures.h"

namespace meridian::drill {

// A limit of the budget and what it was compared with.
struct BudgetCheck {
  std::string limit;  // "errors", "bystanders.blackout": as the file has it
  std::string found;  // "2.1 % of 5,400 requests failed, allowed: 0.1 %"
  bool is_exceeded = false;
  // Too few requests to show that the limit holds, though none contradicts it.
  bool is_unproven = false;
};

// Compares the impact on the clients of a drill with the limits that hold for them: those for bystanders, for
// the kind of client, or for all, whichever names the figure first. While a drill still runs, errors are a
// share of at least as many requests as the clients make within `least_us`. Pure.
std::vector<BudgetCheck> check_budget(const config::DrillBudget& budget, const DrillAnalyzer& accounts,
                                      std::int64_t min_us = 0);

}  // namespace meridian::drill
