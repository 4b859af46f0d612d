#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/allowed.h"
#include "lib/base/result.h"

// The file that limits the impact on users in a drill (`meridian drill`), as plain values made from tables:
// see config/edge_config.h.
namespace meridian::config {

// Kinds of limits; empty: no limit.
struct MaxDuration {  // 5s
  using Value = std::optional<std::int64_t>;
};
struct MaxPercentage {  // 0.1%
  using Value = std::optional<double>;
};
struct MaxFactor {  // 1.5x
  using Value = std::optional<double>;
};
struct MaxCount {  // 0
  using Value = std::optional<std::uint64_t>;
};

#include "config/table_members.def"

struct DrillLimits {
#include "config/params/drill_limits.def"
};
struct DrillBudget : DrillLimits {
#include "config/params/drill_overall.def"
};

#include "config/table_end.def"

std::optional<MaxDuration::Value> parse(MaxDuration, std::string_view text);
std::optional<MaxPercentage::Value> parse(MaxPercentage, std::string_view text);
std::optional<MaxFactor::Value> parse(MaxFactor, std::string_view text);
std::optional<MaxCount::Value> parse(MaxCount, std::string_view text);
std::string_view expected(MaxDuration);
std::string_view expected(MaxPercentage);
std::string_view expected(MaxFactor);
std::string_view expected(MaxCount);

// For the visitors of config/tables.h.
#include "config/table_visits.def"

template <class Visitor>
void visit(Visitor& visitor, DrillLimits& to) {
#include "config/params/drill_limits.def"
}
template <class Visitor>
void visit(Visitor& visitor, DrillBudget& to) {
#include "config/params/drill_limits.def"
#include "config/params/drill_overall.def"
}

#include "config/table_end.def"

// Reads a file; errors as load_edge() gives them.
[[nodiscard]] Result<DrillBudget> load_drill_budget(const std::string& path);
[[nodiscard]] Result<DrillBudget> load_drill_budget_text(std::string_view text, const std::string& name);

}  // namespace meridian::config
