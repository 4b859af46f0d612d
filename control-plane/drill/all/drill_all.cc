#include "control-plane/drill/all/drill_all.h"

#include <algorithm>

#include "control-plane/drill/all/random_trials.h"
#include "control-plane/drill/all/trial_runner.h"
#include "control-plane/drill/all/trial_summary.h"
#include "control-plane/drill/environment/lab_process.h"
#include "control-plane/drill/report/number_format.h"
#include "control-plane/drill/report/progress.h"
#include "control-plane/drill/run_drill.h"
#include "lib/base/processors.h"
#include "lib/base/random.h"

namespace meridian::drill {
namespace {

// Starts a temporary lab to find out where each program runs and which faults can be injected. Only a running
// lab reveals this.
Result<LabDeployment> inspect_lab_deployment(const LabOptions& options) {
  if (Result<void> checked = check_geo_files(options); !checked) return Failure(checked.error());
  ProgressPrinter().print_message("Starting a lab for " + options.lab_config_file() +
                                  ", to list its failures.");
  const Result<std::unique_ptr<LabProcess>> lab = LabProcess::start(options);
  if (!lab) return Failure(lab.error());
  return read_lab_deployment((*lab)->folder());
}

DrillResult format_trial_list(const std::vector<FailureTrial>& trials) {
  DrillResult outcome;
  wire::JsonWriter json(outcome.json);
  json.begin_array();
  for (const FailureTrial& trial : trials) {
    const std::string line = trial.number > 0 ? trial.replay_command : trial.name();
    outcome.text.append(line).append("\n");
    json.string(line);
  }
  json.end_array();
  outcome.json += "\n";
  return outcome;
}

void announce_trials(const std::vector<FailureTrial>& trials, std::size_t jobs) {
  std::size_t count = 0;
  std::int64_t sum_ms = 0;
  for (const FailureTrial& trial : trials) {
    if (!trial.fault) continue;
    ++count;
    sum_ms += estimate_trial_ms(trial.schedule);
  }
  if (count == 0) return;
  jobs = std::min(jobs, count);
  const std::int64_t minutes = (sum_ms / static_cast<std::int64_t>(jobs) + 59'999) / 60'000;
  ProgressPrinter().print_message(
      "Trying " + format_count_with_noun(count, "failure") + ", " + format_count(jobs) +
      " at a time: about " + format_count_with_noun(static_cast<std::uint64_t>(minutes), "minute") + ".");
}

// Returns how many drawn failures fit into the time of the search. Each job tries at least one.
std::size_t count_drawn_trials(const LabDeployment& setup, const DrillOptions& plan, std::size_t jobs) {
  constexpr std::size_t kMaxTrials = 10'000;
  if (plan.count) return *plan.count;
  const auto rounds = static_cast<std::size_t>(
      plan.search_ms / estimate_trial_ms(trial_schedule(setup, plan, Fault::kNetwork)));
  return std::clamp(rounds * jobs, jobs, kMaxTrials);
}

}  // namespace

Result<DrillResult> run_all_drills(const DrillOptions& plan, bool has_colours) {
  if (plan.own_lab.lab_config_file().empty())
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator, "this drill needs --fleet FILE or --world FILE");
  if (const auto budget = read_budget(plan); !budget) return Failure(budget.error());
  Result<LabDeployment> setup = inspect_lab_deployment(plan.own_lab);
  if (!setup) return Failure(setup.error());
  // A small lab is mostly idle, but needs a few hundred MiB of memory. TrialQueue lowers this number if the
  // labs overload the machine.
  const std::size_t jobs = plan.jobs.value_or(std::clamp(2 * available_processors(), 2U, 16U));
  std::optional<std::uint64_t> seed;
  if (plan.draws_faults) {
    seed = plan.seed.value_or(system_random().next_u64() % 1'000'000);
    ProgressPrinter().print_message("The seed is " + std::to_string(*seed) + ".");
  }
  Result<std::vector<FailureTrial>> trials =
      seed ? draw_failure_trials(*setup, plan, *seed, count_drawn_trials(*setup, plan, jobs))
           : list_failure_trials(*setup, plan);
  if (!trials) return Failure(trials.error());
  if (plan.only_lists) return format_trial_list(*trials);
  TrialSummary overview{plan.own_lab.lab_config_file(),
                        *std::move(setup),
                        plan.budget_file,
                        plan.timeout_ms,
                        *std::move(trials),
                        seed};

  TrialRunner runner(overview.setup, plan, overview.trials, jobs);
  announce_trials(overview.trials, jobs);
  // Fewer labs than planned may fit on the machine. The first round starts however short the time is.
  const bool is_timed = seed && !plan.count && overview.trials.size() > jobs;
  runner.run(is_timed ? std::optional(std::chrono::milliseconds(plan.search_ms)) : std::nullopt);
  if (!runner.is_interrupted())
    std::erase_if(overview.trials,
                  [](const FailureTrial& each) { return each.grade == TrialGrade::kNotRun; });
  DrillResult outcome{to_text(overview, has_colours), to_json(overview), to_html(overview), {}};
  for (const FailureTrial& trial : overview.trials) {
    if (trial.grade == TrialGrade::kFailed)
      outcome.exceeded_limits.push_back(trial.name() + ": " + trial.reasons.front());
  }
  const std::size_t open = overview.count_trials_with_grade(TrialGrade::kInconclusive) +
                           overview.count_trials_with_grade(TrialGrade::kNotRun);
  if (open > 0)
    outcome.why_incomplete = format_count_with_noun(open, "failure") + " without a result";
  else if (overview.count_passes_without_effect() == overview.trials.size())
    outcome.why_incomplete = "no failure had its full effect";
  return outcome;
}

}  // namespace meridian::drill
