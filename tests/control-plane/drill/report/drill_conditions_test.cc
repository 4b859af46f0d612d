#include "control-plane/drill/report/drill_conditions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/control-plane/drill/records.h"

namespace meridian::drill {
namespace {

using testing::HasSubstr;

// A lab drill in which every request takes `latency_ms`, and none fails.
struct QualifiedDrill {
  QualifiedDrill(std::uint32_t latency_ms, bool has_budget, std::vector<FailureCause> causes,
                 const DrillConditions& conditions) {
    for (RequestSample& sample : drill.record.samples) sample.latency_us = latency_ms * 1000;
    DrillReportInputs inputs;
    if (has_budget) inputs.budget = config::parse_drill_budget("blackout: 5s\n", "budget.yaml").value();
    report = make_drill_report(world, drill.record, inputs);
    report.diagnosis = DrillDiagnosis{{}, std::move(causes)};
    why_incomplete = qualify_report(conditions, report);
  }
  const DrillTopology world = small_world();
  SmallDrill drill;
  DrillReportData report;
  std::string why_incomplete;
};

TEST(DrillConditions, OnlyASlowBaselineOnAnOverloadedMachineProvesNothing) {
  const std::vector<FailureCause> causes = {{kHarmfulMoveLabel, "why", "observe", "Add an observer.", true},
                                            {"single origin region", "why", "origins", "Add one.", true}};
  for (const bool was_overloaded : {false, true}) {
    for (const std::uint32_t latency_ms : {20U, 900U, 1400U}) {
      const QualifiedDrill run(latency_ms, true, causes,
                               {.timeout_ms = 3000, .was_overloaded = was_overloaded});
      const bool is_invalid = was_overloaded && latency_ms == 1400;
      EXPECT_EQ(run.why_incomplete, is_invalid ? "this machine was overloaded" : "");
      EXPECT_EQ(run.report.budget_checks.front().is_unproven, is_invalid);
      EXPECT_EQ(summary_sentences(run.report)[1].contains("took 1.4 s even before the fault"), is_invalid);
      const std::string text = to_text(run.report, false);
      EXPECT_EQ(text.contains("Add an observer."), !is_invalid);
      EXPECT_THAT(text, HasSubstr("Add one."));
      EXPECT_EQ(text.contains("this machine was overloaded"), was_overloaded);
    }
  }
}

TEST(DrillConditions, TheLossOfAnotherSiteExceedsAnyBudget) {
  for (const char* const label : {kSitesWithoutRegionLabel, kSitesWithoutOriginLabel, "no shield"}) {
    for (const bool has_budget : {false, true}) {
      const QualifiedDrill run(20, has_budget, {{label, "why", "", "", true}}, {.only_site = "shop"});
      EXPECT_EQ(run.report.exceeds_budget(), has_budget && std::string_view(label).starts_with("sites"));
      EXPECT_THAT(summary_sentences(run.report)[1], HasSubstr("cover only the site shop"));
    }
  }
}

}  // namespace
}  // namespace meridian::drill
