#include "control-plane/drill/analysis/client_oracle.h"

#include <gtest/gtest.h>

#include "tests/control-plane/drill/records.h"

namespace meridian::drill {
namespace {

// Both clients are in Berlin, and the second keeps its first DNS answer. The deadline is at 14 s.
class DrillClientOracle : public testing::Test, protected SmallDrill {
 protected:
  DrillClientOracle() { record.clients[1] = {0, ClientKind::kStaleDns, "plain"}; }

  void pin(std::uint16_t region, RequestOutcome outcome) {
    for (std::int64_t at_us = 14 * kSecondUs; at_us < record.heal_us; at_us += record.interval_us)
      record.pinned_samples.push_back(
          {.planned_us = at_us, .sent_to = region, .outcome = outcome, .pinned_address = 1});
  }
  void send_to(std::uint16_t region) {
    change(0, 11 * kSecondUs, 13 * kSecondUs, [&](RequestSample& sample) { sample.sent_to = region; });
  }
  ClientOracleFindings judge(bool expects_dns = true) const {
    return judge_by_clients(small_world(), DrillAnalyzer(record), {4 * kSecondUs, kSecondUs, expects_dns});
  }
};

TEST_F(DrillClientOracle, FailuresCountOnlyAfterTheDeadlineAndBeyondChance) {
  pin(kOther, RequestOutcome::kGood);
  fail_all(0, 10 * kSecondUs, 14'200'000, RequestOutcome::kTimedOut);
  EXPECT_EQ(judge().missed_move, "");
  fail_all(0, 10 * kSecondUs, 15 * kSecondUs, RequestOutcome::kTimedOut);
  EXPECT_EQ(judge().missed_move,
            "Later than 4 s after the fault, 10 of 51 requests from berlin failed in eu-west. In ap, 0 of 51 "
            "requests from there failed.");
}

TEST_F(DrillClientOracle, NoMoveIsMissedIfNoOtherRegionServes) {
  pin(kOther, RequestOutcome::kServerError);
  fail_all(0, 10 * kSecondUs, 20 * kSecondUs, RequestOutcome::kTimedOut);
  EXPECT_EQ(judge().missed_move, "");
}

TEST_F(DrillClientOracle, MoveIsHarmfulOnlyIfTheOldAnswerWorked) {
  send_to(kOther);
  EXPECT_EQ(judge().harmful_move, "");
  fail_all(0, 11 * kSecondUs, 13 * kSecondUs, RequestOutcome::kTimedOut);
  EXPECT_EQ(judge().harmful_move,
            "After DNS had changed, 20 of 20 requests from berlin failed in ap. With the old answer, 0 of 20 "
            "requests failed.");
  fail_all(1, 11 * kSecondUs, 13 * kSecondUs, RequestOutcome::kTimedOut);
  EXPECT_EQ(judge().harmful_move, "");
}

TEST_F(DrillClientOracle, MissingAnswersAreHarmfulWhileANameServerIsReachable) {
  send_to(kNoRegion);
  fail_all(0, 11 * kSecondUs, 13 * kSecondUs, RequestOutcome::kNoAddress);
  EXPECT_NE(judge(true).harmful_move, "");
  EXPECT_EQ(judge(false).harmful_move, "");
}

}  // namespace
}  // namespace meridian::drill
