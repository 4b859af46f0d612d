#include "control-plane/drill/all/catalogue.h"

#include <gtest/gtest.h>

#include "control-plane/drill/all/trial_summary.h"
#include "tests/control-plane/drill/setups.h"

namespace meridian::drill {
namespace {

std::string trial_names(const LabDeployment& setup, std::vector<std::string> only,
                        std::vector<std::string> skip = {}) {
  DrillOptions plan;
  plan.only = std::move(only);
  plan.skip = std::move(skip);
  const Result<std::vector<FailureTrial>> trials = list_failure_trials(setup, plan);
  if (!trials) return trials.error().context;
  std::string text;
  for (const FailureTrial& trial : *trials)
    text.append(text.empty() ? "" : " ")
        .append(trial.name())
        .append(trial.grade == TrialGrade::kFailed ? "!" : "");
  return text;
}

DrillDiagnosis recovery_after(std::int64_t seconds) {
  DrillDiagnosis diagnosis;
  diagnosis.evidence.fault_us = 22 * kSecondUs;
  diagnosis.evidence.limit_us = 16 * kSecondUs;
  diagnosis.evidence.last_failure_us = seconds * kSecondUs;
  diagnosis.evidence.has_recovered = seconds < 22;
  diagnosis.evidence.affected_share = 0.25;
  return diagnosis;
}

FailureTrial graded_trial(const DrillDiagnosis& diagnosis, const std::string& findings = "") {
  std::string report = "{\"budget\":[" + findings + "],\"diagnosis\":";
  wire::JsonWriter json(report);
  write_json(diagnosis, json);
  FailureTrial trial{"kill", "eu", Fault::kKill};
  grade_trial(sound_setup(), report + "}", !findings.empty(), trial);
  return trial;
}

TEST(DrillCatalogue, SelectsByKindRegionOrBoth) {
  EXPECT_EQ(trial_names(sound_setup(), {"kill", "drain:us"}, {"ap"}), "kill:eu kill:us drain:us");
  EXPECT_EQ(trial_names(sound_setup(), {"eu"}), "kill:eu drain:eu edge-kill:eu overload:eu");
  EXPECT_TRUE(trial_names(sound_setup(), {"kill", "fry"}).starts_with("'fry' is no kind"));
  EXPECT_TRUE(trial_names(sound_setup(), {"kill"}, {"kill"}).starts_with("no failure is left"));
}

TEST(DrillCatalogue, CapacityAndObserversAreJudgedWithoutALab) {
  auto setup = sound_setup();
  EXPECT_EQ(trial_names(setup, {"link-cut"}), "link-cut");
  setup.regions.pop_back();
  setup.regions[0].excess = 40;
  EXPECT_EQ(trial_names(setup, {"drain", "overload", "link-cut"}),
            "drain:us overload:eu! overload:us link-cut!");
}

TEST(DrillCatalogue, FlapEndsWithAWholeCutAfterItsLimit) {
  auto setup = sound_setup();
  setup.regions[0].faults = {Fault::kFlap};
  DrillOptions plan;
  plan.only = {"flap"};
  for (setup.ttl_ms = 1000; setup.ttl_ms < 12'000; setup.ttl_ms += 1000) {
    const std::int64_t for_ms = list_failure_trials(setup, plan).value().front().schedule.for_ms;
    EXPECT_EQ(for_ms % 10'000, 5000);
    EXPECT_GT(for_ms - 5000, max_failover_time_ms(setup, Fault::kFlap, plan.timeout_ms));
  }
}

TEST(DrillCatalogue, DefaultBudgetLimitsTheTimeToRecover) {
  EXPECT_EQ(graded_trial(recovery_after(16)).grade, TrialGrade::kPassed);
  EXPECT_EQ(graded_trial(recovery_after(17)).grade, TrialGrade::kFailed);
  DrillDiagnosis flawed = recovery_after(0);
  flawed.causes = {{"single origin region", "Why.", "origins", "Fix.", true}};
  EXPECT_EQ(graded_trial(flawed).grade, TrialGrade::kFailed);
}

TEST(DrillCatalogue, UsersBudgetReplacesTheDefaultButRequiresRecovery) {
  const std::string kept = R"({"limit":"blackout","found":"17 s","broken":false})";
  EXPECT_EQ(graded_trial(recovery_after(17), kept).grade, TrialGrade::kPassed);
  EXPECT_EQ(graded_trial(recovery_after(22), kept).grade, TrialGrade::kFailed);
  EXPECT_EQ(graded_trial(recovery_after(2), R"({"limit":"errors","found":"2 %","broken":true})").reasons,
            std::vector<std::string>{"errors: 2 %"});
}

TEST(DrillCatalogue, RunThatProvesNothingDoesNotPass) {
  DrillDiagnosis idle = recovery_after(0);
  idle.evidence.had_clients = false;
  EXPECT_EQ(graded_trial(idle).grade, TrialGrade::kInconclusive);
  DrillDiagnosis stalled = recovery_after(0);
  stalled.evidence.was_stalled = true;
  EXPECT_EQ(graded_trial(stalled).grade, TrialGrade::kInconclusive);
  DrillDiagnosis brief = recovery_after(5);
  brief.evidence.fault_us = 5 * kSecondUs;
  brief.evidence.has_recovered = false;
  EXPECT_EQ(graded_trial(brief).grade, TrialGrade::kInconclusive);
  for (const char* const report : {"", "{}", R"({"diagnosis":{}})"}) {
    FailureTrial trial{"kill", "eu", Fault::kKill};
    grade_trial(sound_setup(), report, false, trial);
    EXPECT_EQ(trial.grade, TrialGrade::kInconclusive) << report;
  }
}

TEST(DrillOverview, ListsASharedCauseOnceAndEscapesIt) {
  DrillDiagnosis flawed = recovery_after(22);
  flawed.causes = {{"single origin region", "All in <eu>.", "origins", "Add one to `origins`.", true}};
  TrialSummary overview{"fleet.yaml",
                        sound_setup(),
                        "",
                        3000,
                        {graded_trial(recovery_after(7)), graded_trial(flawed), graded_trial(flawed)}};
  overview.trials[2].kind = "flap";
  overview.trials.push_back({"drain", "us", Fault::kDrain});
  EXPECT_EQ(
      summary_headline(overview),
      "fleet.yaml survives 1 of 4 single failures. Over budget: 2. Not run, because of an interrupt: 1.");
  EXPECT_NE(to_text(overview, false).find("  - single origin region: kill:eu, flap:eu\n    All in <eu>.\n"),
            std::string::npos);
  EXPECT_EQ(to_html(overview).find("<eu>"), std::string::npos);
  EXPECT_TRUE(wire::Json::parse(to_json(overview)));
}

}  // namespace
}  // namespace meridian::drill
