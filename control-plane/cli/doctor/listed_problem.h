#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/wire/json.h"
#include "lib/wire/problem_catalogue.h"

namespace meridian::doctor {

// A problem of the catalogue as a control node or an edge lists it, in the words that `meridian status` and
// `meridian doctor` print.
struct ListedProblem {
  std::string kind = {};
  wire::ProblemSeverity severity = wire::ProblemSeverity::kWarning;
  std::string title = {};
  std::string subject = {};
  std::string where =
      {};  // such as "site shop; https://app.test; region eu; edges fra-1, fra-2"; may be empty
  std::string cause = {};  // with the problem's current figures
  std::string next_step = {};
  std::int64_t since_ms = 0;
  bool began_earlier = false;

  bool is(wire::ProblemKind wanted) const { return kind == wire::describe_problem(wanted).name; }
  // Returns a text such as "2026-11-21 18:40:07 UTC", or "before 2026-11-21 18:40:07 UTC".
  std::string since_text() const;
};

// Reads the array of problems that is the member `name` of `document`. The catalogue supplies the texts that
// an older release does not send. Returns no problems if the member is missing.
std::vector<ListedProblem> read_listed_problems(const wire::Json& document, std::string_view name);

}  // namespace meridian::doctor
