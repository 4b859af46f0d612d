#include "control-plane/drill/all/trial_summary.h"

#include <algorithm>

#include "control-plane/drill/report/number_format.h"

namespace meridian::drill {
namespace {

std::string hurt_time_text(std::int64_t hurt_us, const FaultEvidence& seen) {
  if (hurt_us == 0) return "-";
  // Print "whole fault" instead of a duration if requests kept failing until shortly before the fault ended.
  // Allow up to 3 s of slack, because a request sent in the last seconds may complete after the fault and
  // succeed.
  return seen.fault_us - hurt_us < std::min(3 * kSecondUs, seen.fault_us / 4) ? "whole fault"
                                                                              : format_duration_us(hurt_us);
}

bool is_without_effect(const FailureCause& cause) { return cause.label == kNoEffectLabel; }

template <class Same>
void add_advice(std::vector<FailureCauseWithTrials>& all, const FailureCause& cause,
                const FailureTrial& trial, Same is_same) {
  const auto found = std::find_if(all.begin(), all.end(), is_same);
  (found == all.end() ? all.emplace_back(FailureCauseWithTrials{cause, {}}) : *found)
      .trials.push_back(trial.name());
}

}  // namespace

std::size_t TrialSummary::count_trials_with_grade(TrialGrade grade) const {
  return static_cast<std::size_t>(std::count_if(
      trials.begin(), trials.end(), [&](const FailureTrial& each) { return each.grade == grade; }));
}

std::size_t TrialSummary::count_passes_without_effect() const {
  return static_cast<std::size_t>(std::ranges::count_if(trials, [](const FailureTrial& each) {
    return each.grade == TrialGrade::kPassed && std::ranges::any_of(each.diagnosis.causes, is_without_effect);
  }));
}

std::array<std::string, kTrialColumns.size()> trial_row_cells(const FailureTrial& trial) {
  const std::string result(name_of(trial.grade));
  if (!trial.is_conclusive()) return {trial.name(), result, "?", "?", "?", "-", "-"};
  const FaultEvidence& seen = trial.diagnosis.evidence;
  const std::vector<FailureCause>& causes = trial.diagnosis.causes;
  const bool is_unknown = !trial.fault && trial.grade == TrialGrade::kFailed && seen.affected_share == 0;
  return {trial.name(),
          result,
          is_unknown                ? "?"
          : seen.affected_share > 0 ? format_two_significant_digits(seen.affected_share * 100) + " %"
                                    : "0 %",
          seen.has_recovered ? hurt_time_text(seen.last_failure_us, seen) : "whole fault",
          hurt_time_text(seen.stale_last_failure_us, seen),
          causes.empty() ? "-" : causes.front().label,
          causes.empty() ? "-" : causes.front().setting};
}

std::vector<FailureCauseWithTrials> failure_cause_groups(const TrialSummary& summary) {
  std::vector<FailureCauseWithTrials> all;
  for (const FailureTrial* trial : trials_by_severity(summary)) {
    if (trial->grade != TrialGrade::kFailed && trial->grade != TrialGrade::kInconclusive) continue;
    std::vector<FailureCause> causes;
    if (trial->grade == TrialGrade::kFailed) {
      const std::vector<FailureCause>& found = trial->diagnosis.causes;
      std::copy_if(found.begin(), found.end(), std::back_inserter(causes), [&](const FailureCause& each) {
        return each.is_flaw || &each == &found.front() || each.label == kMissedMoveLabel;
      });
    }
    if (causes.empty() || !causes.front().is_flaw) {
      std::string reasons = trial->grade == TrialGrade::kFailed ? "Over budget" : "Reason";
      for (std::size_t i = 0; i < trial->reasons.size(); ++i)
        reasons.append(i == 0 ? ": " : "; ").append(trial->reasons[i]);
      if (causes.empty()) causes.push_back({std::string(name_of(trial->grade)), "", "", ""});
      std::string& why = causes.front().why;
      why.insert(0, reasons.append(why.empty() ? "." : ". "));
    }
    for (const FailureCause& cause : causes)
      add_advice(all, cause, *trial, [&](const FailureCauseWithTrials& each) { return each.cause == cause; });
  }
  return all;
}

std::vector<FailureCauseWithTrials> improvement_suggestions(const TrialSummary& summary) {
  const std::vector<FailureCauseWithTrials> problems = failure_cause_groups(summary);
  std::vector<FailureCauseWithTrials> all;
  for (const FailureTrial& trial : summary.trials) {
    if (trial.grade != TrialGrade::kPassed) continue;
    for (const FailureCause& cause : trial.diagnosis.causes) {
      const auto is_same = [&](const FailureCauseWithTrials& each) {
        return each.cause.label == cause.label && each.cause.fix == cause.fix;
      };
      if (is_without_effect(cause) || std::ranges::any_of(problems, is_same)) continue;
      add_advice(all, cause, trial,
                 [&](const FailureCauseWithTrials& each) { return each.cause.label == cause.label; });
    }
  }
  return all;
}

std::string summary_headline(const TrialSummary& summary) {
  const std::size_t passed = summary.count_trials_with_grade(TrialGrade::kPassed);
  std::string text =
      summary.source + " survives " + format_count(passed) + " of " +
      format_count_with_noun(summary.trials.size(), summary.seed ? "random failure" : "single failure") +
      (summary.seed ? " (seed " + std::to_string(*summary.seed) + ")." : ".");
  const auto add = [&](TrialGrade grade, const char* words) {
    if (summary.count_trials_with_grade(grade) > 0)
      text += std::string(" ") + words + format_count(summary.count_trials_with_grade(grade)) + ".";
  };
  if (const std::size_t idle = summary.count_passes_without_effect(); idle > 0)
    text += " In " + format_count(idle) + " of them, a fault lacked its full effect.";
  add(TrialGrade::kFailed, "Over budget: ");
  add(TrialGrade::kInconclusive, "Not judged: ");
  add(TrialGrade::kNotRun, "Not run, because of an interrupt: ");
  return text;
}

std::vector<std::string> summary_notes(const TrialSummary& summary) {
  const LabDeployment& setup = summary.setup;
  std::vector<std::string> notes;
  if (summary.budget_file.empty() && summary.seed) {
    notes.push_back(
        "Default budget: clients that honour the TTL recover within " +
        format_duration_us(max_failover_time_ms(setup, Fault::kNetwork, summary.timeout_ms) * 1000) +
        ", and none does worse than without failover.");
  } else if (summary.budget_file.empty()) {
    notes.push_back("Default budget: clients that honour the TTL recover within " +
                    format_duration_us(max_failover_time_ms(setup, Fault::kKill, summary.timeout_ms) * 1000) +
                    " (detection, propagation, TTL and one request timeout). Brownouts, flaps, partial "
                    "network faults and faults of a site or an "
                    "origin get longer. Clients that ignore the TTL are shown, but not judged.");
  } else {
    notes.push_back("Budget: " + summary.budget_file +
                    ". Clients that honour the TTL must also recover while the fault lasts.");
  }
  if (!summary.seed) {
    notes.emplace_back(setup.has_capacities
                           ? "`overload` and `link-cut` are computed from the configuration, without a lab."
                           : "No region has a `capacity`, so spare capacity was not checked. `link-cut` is "
                             "computed from the configuration, without a lab.");
  }
  std::string overloaded;
  for (const FailureTrial& trial : summary.trials) {
    // A flaw of the configuration fails on any machine.
    if (trial.was_overloaded && trial.grade != TrialGrade::kPassed &&
        std::ranges::none_of(trial.diagnosis.causes, &FailureCause::is_flaw))
      overloaded.append(overloaded.empty() ? "" : ", ").append(trial.name());
  }
  if (!overloaded.empty())
    notes.push_back("This machine was overloaded with a single lab, which can explain the result of " +
                    overloaded + ".");
  if (setup.sites > 1) notes.push_back("Only the site " + setup.site + " was drilled; --site names another.");
  for (const LabDeployment::Region& region : setup.regions) {
    if (!setup.sites_without({region.name}).empty())
      notes.push_back(setup.describe_sites_without({region.name}));
  }
  notes.insert(notes.end(), setup.notes.begin(), setup.notes.end());
  return notes;
}

std::string format_progress_line(const FailureTrial& trial) {
  std::string line = trial.name() + (trial.dimensions.empty() ? "" : " " + trial.dimensions);
  for (const FurtherFault& further : trial.further_faults) line.append(" with ").append(further.text());
  line.append(" ").append(name_of(trial.grade));
  for (std::size_t i = 0; i < trial.reasons.size(); ++i)
    line.append(i == 0 ? ": " : "; ").append(trial.reasons[i]);
  if (trial.was_overloaded && trial.grade != TrialGrade::kPassed) line.append("; the machine was overloaded");
  return line;
}

std::vector<const FailureTrial*> trials_by_severity(const TrialSummary& summary) {
  std::vector<const FailureTrial*> sorted;
  for (const TrialGrade grade :
       {TrialGrade::kFailed, TrialGrade::kInconclusive, TrialGrade::kPassed, TrialGrade::kNotRun}) {
    for (const FailureTrial& trial : summary.trials) {
      if (trial.grade == grade) sorted.push_back(&trial);
    }
  }
  return sorted;
}

std::vector<const FailureTrial*> trials_to_replay(const TrialSummary& summary) {
  std::vector<const FailureTrial*> trials = trials_by_severity(summary);
  std::erase_if(trials, [](const FailureTrial* trial) {
    return trial->number == 0 || trial->grade == TrialGrade::kNotRun ||
           (trial->grade == TrialGrade::kPassed && trial->diagnosis.evidence.affected_share == 0);
  });
  return trials;
}

std::string to_json(const TrialSummary& summary) {
  std::string text;
  wire::JsonWriter to(text);
  to.begin_object().key("format").number(1).key("site").string(summary.setup.site);
  if (summary.seed) to.key("seed").number(*summary.seed);
  to.key("summary").string(summary_headline(summary)).key("failures").begin_array();
  for (const FailureTrial& trial : summary.trials) {
    to.begin_object().key("name").string(trial.name()).key("kind").string(trial.kind);
    to.key("region").string(trial.region).key("result").string(name_of(trial.grade));
    write_fault_details(trial.dimensions, trial.further_faults, to);
    if (trial.number > 0) to.key("replay").string(trial.replay_command);
    to.key("measured").boolean(trial.fault.has_value()).key("reasons").begin_array();
    for (const std::string& reason : trial.reasons) to.string(reason);
    to.end_array();
    if (trial.is_conclusive()) write_json(trial.diagnosis, to.key("diagnosis"));
    to.end_object();
  }
  to.end_array().key("notes").begin_array();
  for (const std::string& note : summary_notes(summary)) to.string(note);
  to.end_array().end_object();
  return text + "\n";
}

}  // namespace meridian::drill
