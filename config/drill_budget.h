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
struct MostTime {  // 5s
  using Value = std::optional<std::int64_t>;
};
struct MostShare {  // 0.1%
  using Value = std::optional<double>;
};
struct MostFactor {  // 1.5x
  using Value = std::optional<double>;
};
struct MostCount {  // 0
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

std::optional<MostTime::Value> parse(MostTime, std::string_view text);
std::optional<MostShare::Value> parse(MostShare, std::string_view text);
std::optional<MostFactor::Value> parse(MostFactor, std::string_view text);
std::optional<MostCount::Value> parse(MostCount, std::string_view text);
std::string_view expected(MostTime);
std::string_view expected(MostShare);
std::string_view expected(MostFactor);
std::string_view expected(MostCount);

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
