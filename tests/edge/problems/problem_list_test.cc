#include "edge/problems/problem_list.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace meridian::edge {
namespace {

class ProblemListTest : public testing::Test {
 protected:
  ManualClock clock;
  std::vector<std::string> log;
  ProblemList list{clock, [this](const std::string& line) { log.push_back(line); }};
};

TEST_F(ProblemListTest, ChangedCauseKeepsTheStartAndIsLoggedOnce) {
  list.update({{wire::ProblemKind::kOriginUnreachable, "shop", "http://o", "refused"}});
  clock.advance_ms(7000);
  list.update({{wire::ProblemKind::kOriginUnreachable, "shop", "http://o", "timeout"}});
  EXPECT_THAT(list.for_report(), testing::ElementsAre(wire::ObservedProblem{"origin-unreachable", "shop", "",
                                                                            "http://o", "timeout", 7000}));
  list.update({});
  EXPECT_TRUE(list.entries().empty());
  EXPECT_THAT(log, testing::ElementsAre("problem began: origin-unreachable (site shop, http://o): refused",
                                        "problem ended: origin-unreachable (site shop, http://o)"));
}

TEST_F(ProblemListTest, FirstQuotedErrorIsKeptWhileTheSummaryIsTheSame) {
  const auto listed_cause = [this](const char* cause) {
    list.update({{.kind = wire::ProblemKind::kNoCertificate, .cause = cause, .quotes_latest_error = true}});
    return list.for_report().at(0).cause;
  };
  EXPECT_EQ(listed_cause("no order yet"), "no order yet");
  EXPECT_EQ(listed_cause("the order failed: http-01: token a"), "the order failed: http-01: token a");
  EXPECT_EQ(listed_cause("the order failed: tls-alpn-01"), "the order failed: http-01: token a");
  list.update({});
  EXPECT_EQ(listed_cause("the order failed: tls-alpn-01"), "the order failed: tls-alpn-01");
}

TEST_F(ProblemListTest, InterruptionRestartsTheConfirmation) {
  const DetectedProblem dead{wire::ProblemKind::kMemcachedDead, "", "m:1", "refused", 3000};
  for (const DetectedProblems& round : {DetectedProblems{dead}, DetectedProblems{}, {dead}, {dead}}) {
    list.update(round);
    clock.advance_ms(2000);
  }
  EXPECT_TRUE(list.entries().empty());
  EXPECT_TRUE(log.empty());
  list.update({dead});
  EXPECT_EQ(list.entries().size(), 1U);
}

TEST_F(ProblemListTest, ThousandsOfProblemsAreBoundedWithTheMostSevereFirst) {
  DetectedProblems many;
  for (int i = 0; i < 2000; ++i)
    many.push_back({wire::ProblemKind::kOriginDegraded, std::to_string(i), "o", "c"});
  many.push_back({wire::ProblemKind::kAppErrors, "shop", "o", std::string(399, 'x') + "\xc3\xa4"});
  list.update(many);
  EXPECT_EQ(list.entries().size(), ProblemList::kMaxProblems);
  ASSERT_EQ(list.for_report().size(), wire::kMaxReportedProblems);
  EXPECT_EQ(list.for_report().front().cause, std::string(399, 'x'));
  EXPECT_EQ(log.size(), ProblemList::kMaxLogLines + 1);
}

TEST_F(ProblemListTest, SitesOfOneOriginDoNotDisplaceALaterCause) {
  DetectedProblems many;
  many.reserve(301);
  for (int i = 0; i < 300; ++i) many.push_back({wire::ProblemKind::kAppErrors, std::to_string(i), "o", "c"});
  list.update(many);
  clock.advance_ms(1000);
  many.push_back({wire::ProblemKind::kOriginUnreachable, "shop", "other", "bad \xff\r"});
  list.update(many);
  EXPECT_EQ(list.for_report().at(1).cause, "bad ? ");
}

}  // namespace
}  // namespace meridian::edge
