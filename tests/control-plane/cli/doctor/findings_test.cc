#include <gtest/gtest.h>

#include "control-plane/cli/doctor/clocks.h"
#include "tests/control-plane/cli/doctor/facts.h"

namespace meridian::doctor {
namespace {

TEST(Findings, AreToldWorstFirst) {
  DiagnosticFindings findings;
  EXPECT_EQ(to_text(findings, true), "");
  EXPECT_EQ(format_findings_summary(findings, {"a.yaml", "b.yaml", "the fleet"}, false),
            "nothing is wrong with a.yaml, b.yaml and the fleet");
  findings.set_current_check("one", "a.yaml");
  findings.add_warning("an odd thing", "It may fail.", "Look.");
  findings.add_inconclusive("nobody knows");
  findings.set_current_check("two", "b.yaml");
  findings.add_error("two lines:\nhere", "It fails.", "Mend it.\nThen wait.");
  const std::string text =
      "wrong: b.yaml: two lines:\n  here\n  It fails.\n  Next: Mend it.\n        Then wait.\n"
      "warning: a.yaml: an odd thing\n  It may fail.\n  Next: Look.\n";
  EXPECT_EQ(to_text(findings, false), text);
  EXPECT_EQ(to_text(findings, true), text + "unknown: a.yaml: nobody knows\n");
  EXPECT_EQ(format_findings_summary(findings, {"a.yaml"}, false),
            "1 thing is wrong, 1 warning; 1 thing could not be checked: see --verbose");
  EXPECT_EQ(format_findings_summary(findings, {"a.yaml"}, true), "1 thing is wrong, 1 warning");
}

TEST(Findings, SummaryClaimsNothingWithoutEvidence) {
  DiagnosticFindings findings;
  findings.set_missing_evidence("No edge reports.");
  EXPECT_EQ(format_findings_summary(findings, {"the fleet"}, false),
            "found no fault in the fleet\nWhether users are served is unknown. No edge reports.");
}

TEST(Findings, CauseSeenByDoctorEdgeAndFleetIsListedOnce) {
  const auto list = wire::Json::parse(
      R"({"problems":[{"kind":"origin-unreachable","site":"shop","subject":"http://app:80",)"
      R"("cause":"Refused.","since_ms":86400000}]})");
  ASSERT_TRUE(list);
  DiagnosticFindings findings;
  findings.set_current_check("origins", "edge.yaml");
  findings.add_error("the origin http://app:80 of shop cannot be used", "It fails.", "Start it.");
  findings.add_error("the origin http://app:8080 of blog cannot be used", "It fails.", "Start it.");
  for (const std::string_view where : {"edge.yaml", "the fleet"}) {
    findings.set_current_check("problems", where);
    findings.add_problem(read_listed_problems(*list, "problems").at(0));
  }
  findings.remove_duplicate_causes();
  ASSERT_EQ(findings.all().size(), 2U);
  EXPECT_EQ(findings.all()[0].what, "the origin http://app:8080 of blog cannot be used");
  EXPECT_EQ(findings.all()[1].where, "the fleet");
  EXPECT_NE(to_text(findings, false)
                .find("http://app:80; site shop\n  Refused.\n  Since: 1970-01-02 00:00:00 UTC\n"),
            std::string::npos);
}

std::string told(const std::vector<ClockReading>& clocks) {
  DiagnosticFindings findings;
  report_clock_skew(clocks, findings);
  std::string text;
  for (const DiagnosticFinding& each : findings.all()) text += each.what + "\n";
  return text;
}

TEST(Clocks, AreApartOnlyWhenThatIsCertain) {
  EXPECT_EQ(told({}), "");
  EXPECT_EQ(told({{"a", {0, 0}}, {"b", {4000, 8000}}, {"c", {-8000, -4000}}}), "");
  EXPECT_EQ(told({{"a", {0, 0}}, {"b", {6000, 8000}}}), "the clock of b is 6 s ahead of that of a\n");
}

TEST(Clocks, AreComparedWithThatOfTheMost) {
  EXPECT_EQ(told({{"a", {-61'000, -60'000}}, {"b", {0, 900}}, {"c", {-10, 990}}}),
            "the clock of a is 60 s behind that of b\n");
}

}  // namespace
}  // namespace meridian::doctor
