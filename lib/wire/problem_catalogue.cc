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

std::string fill_in_next_step(const ProblemDescription& description, std::string_view site,
                              std::string_view region) {
  std::string text(description.next_step);
  const auto fill_in = [&text](std::string_view word, std::string_view name) {
    if (const std::size_t at = text.find(word); at != std::string::npos && !name.empty())
      text.replace(at, word.size(), name);
  };
  fill_in("REGION", region);
  fill_in("SITE", site);
  return text;
}

}  // namespace meridian::wire
