#pragma once

#include <optional>
#include <string>
#include <vector>

#include "control-plane/cli/drill/diagnosis.h"
#include "control-plane/cli/drill/plan.h"
#include "control-plane/cli/drill/setup.h"
#include "lib/base/result.h"

// The single failures that `meridian drill all` tries, and their results. Pure.
namespace meridian::drill {

enum class TrialGrade : std::uint8_t {
  kNotRun,        // the command was interrupted
  kInconclusive,  // the lab did not start, or the run proves nothing
  kPassed,
  kFailed,
};
std::string_view name_of(TrialGrade grade);  // "passed"

struct FailureTrial {
  std::string kind;            // the name of a Fault, "overload" or "link-cut"
  std::string region;          // "": the failure is not in one region
  std::optional<Fault> fault;  // nullopt: the result follows from the configuration, without a lab
  DrillSchedule pace = {};

  TrialGrade grade = TrialGrade::kNotRun;
  Diagnosis diagnosis = {};
  std::vector<std::string> reasons = {};  // for the grade, unless the trial has passed

  std::string name() const { return region.empty() ? kind : kind + ":" + region; }
  bool is_conclusive() const { return grade == TrialGrade::kPassed || grade == TrialGrade::kFailed; }
};

// Lists the failures that the setup allows and that the plan's `only` and `skip` select. Those without a
// fault already have their result. Fails if a selector matches nothing.
[[nodiscard]] Result<std::vector<FailureTrial>> list_trials(const LabDeployment& setup,
                                                            const DrillOptions& plan);

// Grades a trial by the JSON report of its drill. `has_budget`: the user's budget replaces the default limit
// on the time to recover.
void grade_trial(const LabDeployment& setup, std::string_view report, bool has_budget, FailureTrial& trial);

}  // namespace meridian::drill
