#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace meridian::wire {

enum class ProblemKind : std::uint8_t {
#define PROBLEM(id, ...) id,
#include "lib/wire/problems.def"
#undef PROBLEM
};

// In ascending order. problems.def defines the values.
enum class ProblemSeverity : std::uint8_t { kNotice, kWarning, kCritical };
std::string_view name_of(ProblemSeverity severity);

// A row of problems.def.
struct ProblemDescription {
  ProblemKind kind;
  std::string_view name;
  ProblemSeverity severity;
  std::string_view runbook;
  std::string_view title;
  std::string_view next_step;
};

std::span<const ProblemDescription> problem_catalogue();
const ProblemDescription& describe_problem(ProblemKind kind);
// Returns nullptr for a name that this release does not know.
const ProblemDescription* find_problem_description(std::string_view name);
// Returns the next step with `site` in place of the word SITE, and `region` in place of REGION. An empty name
// leaves its word as it is.
std::string fill_in_next_step(const ProblemDescription& description, std::string_view site,
                              std::string_view region);

}  // namespace meridian::wire
