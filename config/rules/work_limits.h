#pragma once

#include <cstdint>
#include <span>

#include "lib/base/error.h"
#include "lib/base/work_budget.h"

// The sizes of all work budgets. docs/operate/budgets.md explains them. They are constants, because all
// machines of a fleet must decide alike.
namespace meridian::config {

struct RuleConfig;
struct SiteConfig;

inline constexpr std::uint64_t kRequestWork = 50'000'000;
// For building the settings of one combination of rules, and for all combinations that an edge keeps.
inline constexpr std::uint64_t kCombinationWork = 250'000'000;
inline constexpr std::uint64_t kCachedCombinationsWork = 500'000'000;

// For one SiteCheck. A site always gets its reserve, and draws the rest from the document's budget.
inline constexpr std::uint64_t kReservedSiteWork = 200'000;
inline constexpr std::uint64_t kSiteWork = 2'000'000'000;
inline constexpr std::uint64_t kDocumentWork = 5'000'000'000;
// A release without budgets may have accepted a stored document.
inline constexpr std::uint64_t kStoredDocumentFactor = 32;

inline constexpr std::uint64_t kSiteDiffWork = 500'000'000;
inline constexpr std::uint64_t kDiffWork = 1'000'000'000;

// The error is the client's, so that a visitor cannot raise the error rates that roll back a version.
inline Error request_budget_error(const WorkBudget& budget) {
  return {ErrorCode::kInvalid, ErrorSource::kClient, false, budget.describe("a request")};
}

// Spends the cost of a copy of `site` with `rules` applied. Returns false if the budget is exceeded.
bool spend_on_site_copy(const SiteConfig& site, std::span<const RuleConfig* const> rules);

}  // namespace meridian::config
