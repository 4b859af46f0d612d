#include "lib/wire/problem_catalogue.h"

#include <algorithm>
#include <array>

namespace meridian::wire {
namespace {

constexpr std::array kProblemDescriptions = {
#define PROBLEM(id, name, severity, runbook, title, next_step) \
  ProblemDescription{ProblemKind::id, name, ProblemSeverity::severity, runbook, title, next_step},
#include "lib/wire/problems.def"
#undef PROBLEM
};

}  // namespace

std::string_view name_of(ProblemSeverity severity) {
  constexpr std::array<std::string_view, 3> kNames = {"notice", "warning", "critical"};
  return kNames[static_cast<std::size_t>(severity)];
}

std::span<const ProblemDescription> problem_catalogue() { return kProblemDescriptions; }

const ProblemDescription& describe_problem(ProblemKind kind) {
  return kProblemDescriptions[static_cast<std::size_t>(kind)];
}

const ProblemDescription* find_problem_description(std::string_view name) {
  const auto* const found = std::find_if(kProblemDescriptions.begin(), kProblemDescriptions.end(),
                                         [name](const ProblemDescription& row) { return row.name == name; });
  return found == kProblemDescriptions.end() ? nullptr : found;
}

}  // namespace meridian::wire
