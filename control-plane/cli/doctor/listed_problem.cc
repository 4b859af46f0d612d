#include "control-plane/cli/doctor/listed_problem.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include "control-plane/cli/doctor/edge_status.h"

namespace meridian::doctor {
namespace {

std::uint64_t number_of_member(const wire::Json& json, std::string_view name) {
  const wire::Json* const value = json.find(name);
  return value == nullptr ? 0 : value->number(INT64_MAX).value_or(0);
}

// Returns the texts of the array `list`, or else the text `single` if that is not empty.
std::vector<std::string> names_of_member(const wire::Json& json, std::string_view list,
                                         std::string_view single) {
  std::vector<std::string> names;
  if (const wire::Json* const array = json.find(list)) {
    for (const wire::Json& each : array->items()) names.push_back(each.text());
  } else if (std::string name = json_member_text(json, single); !name.empty()) {
    names.push_back(std::move(name));
  }
  return names;
}

// Appends a part such as "sites a, b, c and 30 more". `count` may exceed the number of names.
void append_place(std::string_view noun, const std::vector<std::string>& names, std::uint64_t count,
                  std::string& to) {
  constexpr std::size_t kMaxNamed = 6;
  if (names.empty()) return;
  count = std::max<std::uint64_t>(count, names.size());
  to.append(to.empty() ? "" : "; ").append(noun).append(count == 1 ? " " : "s ");
  const std::size_t named = std::min(names.size(), kMaxNamed);
  for (std::size_t i = 0; i < named; ++i) to.append(i == 0 ? "" : ", ").append(names[i]);
  if (count > named) to.append(" and ").append(std::to_string(count - named)).append(" more");
}

ListedProblem read_listed_problem(const wire::Json& json) {
  ListedProblem problem;
  problem.kind = json_member_text(json, "kind");
  problem.subject = json_member_text(json, "subject");
  const auto sites = names_of_member(json, "sites", "site");
  const auto regions = names_of_member(json, "regions", "region");
  const auto edges = names_of_member(json, "edge_names", "edge");
  const auto is_subject = [&](const std::vector<std::string>& names) {
    return std::find(names.begin(), names.end(), problem.subject) != names.end();
  };
  if (!is_subject(sites) && !is_subject(regions) && !is_subject(edges)) problem.where = problem.subject;
  append_place("site", sites, number_of_member(json, "site_count"), problem.where);
  append_place("region", regions, 0, problem.where);
  append_place("edge", edges, number_of_member(json, "edge_count"), problem.where);
  problem.title = json_member_text(json, "title");
  problem.next_step = json_member_text(json, "next_step");
  if (const wire::ProblemDescription* const row = wire::find_problem_description(problem.kind)) {
    problem.severity = row->severity;
    if (problem.title.empty()) problem.title = row->title;
    if (problem.next_step.empty() || !json.find("sites"))
      problem.next_step =
          wire::fill_in_next_step(*row, json_member_text(json, "site"), json_member_text(json, "region"));
  }
  for (const auto each :
       {wire::ProblemSeverity::kNotice, wire::ProblemSeverity::kWarning, wire::ProblemSeverity::kCritical}) {
    if (json_member_text(json, "severity") == name_of(each)) problem.severity = each;
  }
  for (const std::string& sentence : {json_member_text(json, "cause"), json_member_text(json, "detail")}) {
    if (sentence.empty()) continue;
    problem.cause.append(problem.cause.empty() ? "" : " ")
        .append(sentence)
        .append(sentence.ends_with('.') ? "" : ".");
  }
  problem.since_ms = static_cast<std::int64_t>(number_of_member(json, "since_ms"));
  problem.began_earlier = json.find("before") != nullptr && json.find("before")->as_bool();
  return problem;
}

}  // namespace

std::string ListedProblem::since_text() const {
  const auto seconds = static_cast<std::time_t>(since_ms / 1000);
  std::tm parts{};
  std::array<char, 40> text{};
  if (::gmtime_r(&seconds, &parts) != nullptr)
    std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S UTC", &parts);
  return std::string(began_earlier ? "before " : "") + text.data();
}

std::vector<ListedProblem> read_listed_problems(const wire::Json& document, std::string_view name) {
  std::vector<ListedProblem> problems;
  if (const wire::Json* const list = document.find(name)) {
    for (const wire::Json& each : list->items()) problems.push_back(read_listed_problem(each));
  }
  return problems;
}

}  // namespace meridian::doctor
