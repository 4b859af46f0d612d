#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "control-plane/cli/doctor/listed_problem.h"

namespace meridian::doctor {

enum class Severity : std::uint8_t {
  kError,    // an error that the operator must fix
  kWarning,  // something that works now, but may fail later
  kUnknown,  // the check could not be run
};

struct DiagnosticFinding {
  Severity level = Severity::kError;
  std::string check = {};  // name of the check that produced this finding
  std::string where = {};  // location of the problem: a configuration file, or a part of the fleet
  std::string what = {};
  std::string consequence = {};
  std::string remedy = {};
  std::optional<ListedProblem> problem = {};  // set if the finding is a problem of the catalogue
};

// Collects the findings of the doctor's checks.
class DiagnosticFindings {
 public:
  // Sets the check name and location for the findings that follow.
  void set_current_check(std::string_view check, std::string_view where) { check_ = check, where_ = where; }

  void add_error(std::string what, std::string consequence, std::string next) {
    add(Severity::kError, std::move(what), std::move(consequence), std::move(next));
  }
  void add_warning(std::string what, std::string consequence, std::string next) {
    add(Severity::kWarning, std::move(what), std::move(consequence), std::move(next));
  }
  // Records that the check could not run, with the reason.
  void add_inconclusive(std::string why) { add(Severity::kUnknown, std::move(why), {}, {}); }

  // Adds a problem of the catalogue. Problems that a check of the fleet used to find keep that check's name.
  void add_problem(ListedProblem problem);
  // Records why the absence of findings does not prove that the fleet serves its users.
  void set_missing_evidence(std::string sentence) { missing_evidence_ = std::move(sentence); }
  const std::string& missing_evidence() const { return missing_evidence_; }
  // Call after the last check.
  void remove_duplicate_causes();

  const std::vector<DiagnosticFinding>& all() const { return all_; }
  std::size_t count(Severity level) const {
    std::size_t count = 0;
    for (const DiagnosticFinding& each : all_) count += each.level == level ? 1 : 0;
    return count;
  }

 private:
  void add(Severity level, std::string what, std::string consequence, std::string next) {
    all_.push_back({level, check_, where_, std::move(what), std::move(consequence), std::move(next)});
  }

  std::string check_, where_;
  std::string missing_evidence_;
  std::vector<DiagnosticFinding> all_;
};

// Joins the first few names, such as "a, b and 30 more".
std::string join_first_few_names(const std::vector<std::string>& names);

// Formats the findings: errors first, then warnings, then, if `is_verbose`, skipped checks. Returns "" if
// there is nothing to report.
std::string to_text(const DiagnosticFindings& findings, bool is_verbose);
// Summarizes the findings in one line. `examined` lists what was checked.
std::string format_findings_summary(const DiagnosticFindings& findings,
                                    const std::vector<std::string>& examined, bool is_verbose);
// Serializes all findings as JSON.
std::string to_json(const DiagnosticFindings& findings, const std::vector<std::string>& examined);

}  // namespace meridian::doctor
