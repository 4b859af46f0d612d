#pragma once

#include <string>
#include <vector>

#include "control-plane/drill/all/catalogue.h"

// The summary report of `meridian drill all` and `meridian drill random`.
namespace meridian::drill {

struct TrialSummary {
  std::string source;  // the file that describes the fleet
  LabDeployment setup;
  std::string budget_file;  // empty means the default budget
  std::int64_t timeout_ms = 0;
  std::vector<FailureTrial> trials;
  std::optional<std::uint64_t> seed = std::nullopt;  // set if the failures were drawn

  std::size_t count_trials_with_grade(TrialGrade grade) const;
  std::size_t count_passes_without_effect() const;
};

// Column headings of the result table. trial_row_cells() returns a trial's row in the same order.
inline constexpr std::array<std::string_view, 7> kTrialColumns = {
    "failure", "result", "users hurt", "for", "ignoring TTL", "why", "setting"};
std::array<std::string, kTrialColumns.size()> trial_row_cells(const FailureTrial& trial);

// A diagnosed cause, with the names of the trials in which it was found.
struct FailureCauseWithTrials {
  FailureCause cause;
  std::vector<std::string> trials;
};
// Returns the causes of the failed trials, then the reasons why trials were inconclusive.
std::vector<FailureCauseWithTrials> failure_cause_groups(const TrialSummary& overview);
// Returns the causes of user impact in the trials that passed, grouped by label, as suggestions for
// improvement.
std::vector<FailureCauseWithTrials> improvement_suggestions(const TrialSummary& overview);

// Returns the drawn trials that hurt users or have no result, worst first.
std::vector<const FailureTrial*> trials_to_replay(const TrialSummary& overview);
std::string summary_headline(const TrialSummary& overview);
std::vector<std::string> summary_notes(const TrialSummary& overview);
std::string format_progress_line(const FailureTrial& trial);
// Returns the trials sorted by grade, worst first.
std::vector<const FailureTrial*> trials_by_severity(const TrialSummary& overview);

std::string to_text(const TrialSummary& overview, bool has_colours);
std::string to_json(const TrialSummary& overview);
std::string to_html(const TrialSummary& overview);

}  // namespace meridian::drill
