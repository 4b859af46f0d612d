#include "lib/verdicts/edge_verdicts.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace meridian::verdicts {
namespace {

// An edge in eu, which hears one in us. tests/health/faults/ checks the counts with generated faults.
class EdgeVerdictsTest : public testing::Test {
 protected:
  using enum wire::RegionHealthState;

  void set_vote_on_eu(wire::RegionHealthState state) {
    evidence_.reports = {{"eu-1", "eu", true, false, {{"us", kUp, ""}}},
                         {"us-1", "us", true, false, {{"eu", state, state == kUp ? "" : "wrong answers"}}}};
  }
  // Returns the state of eu after `ms`, or nullopt if the leader decides.
  std::optional<wire::RegionHealthState> state_after(std::int64_t ms) {
    std::optional<std::vector<wire::RegionHealthVerdict>> in_force;
    for (const std::int64_t end_ms = now_ms_ + ms; now_ms_ < end_ms; now_ms_ += 500)
      in_force = verdicts_.update(evidence_, now_ms_);
    if (!in_force) return std::nullopt;
    return std::ranges::find(*in_force, "eu", &wire::RegionHealthVerdict::region)->state;
  }

  EdgeVerdicts verdicts_;
  EdgeVerdicts::Evidence evidence_;
  std::int64_t now_ms_ = 0;
};

TEST_F(EdgeVerdictsTest, VotesDecideFromTheLeadersLossUntilItHasHadTimeForItsOwnVerdict) {
  set_vote_on_eu(kDead);
  evidence_.hears_leader = true;
  EXPECT_EQ(state_after(10'000), std::nullopt);
  evidence_.hears_leader = false;
  EXPECT_EQ(state_after(2000), std::nullopt);
  EXPECT_EQ(state_after(2000), kDead);
  evidence_.hears_leader = true;
  EXPECT_EQ(state_after(25'000), kDead);
  EXPECT_EQ(state_after(6000), std::nullopt);
}

TEST_F(EdgeVerdictsTest, VotesKeepAndEndTheLeadersLastVerdict) {
  evidence_.leaders = {{"eu", kDead, {}, 0, {}}};
  set_vote_on_eu(kDead);
  EXPECT_EQ(state_after(300'000), kDead);
  set_vote_on_eu(kUp);
  EXPECT_EQ(state_after(5000), kUp);
}

TEST_F(EdgeVerdictsTest, AVerdictThatNoVoteCanEndExpires) {
  evidence_.leaders = {{"eu", kDead, {}, 0, {}}};
  evidence_.reports = {{"eu-1", "eu", true, false, {}}};
  EXPECT_EQ(state_after(55'000), kDead);
  EXPECT_EQ(state_after(10'000), kUp);
  evidence_.has_own_fault = true;
  EXPECT_EQ(state_after(500), kDead);
}

TEST_F(EdgeVerdictsTest, IllnessExpiresBecauseOnlyALeaderDecidesOnIt) {
  evidence_.leaders = {{"eu", kIll, {}, 0, {}}};
  set_vote_on_eu(kUp);
  EXPECT_EQ(state_after(55'000), kIll);
  EXPECT_EQ(state_after(10'000), kUp);
}

}  // namespace
}  // namespace meridian::verdicts
