#include "edge/request/step.h"

#include <gtest/gtest.h>

#include <set>
#include <vector>

namespace meridian::edge {
namespace {

std::set<Step> steps_reachable_from(Step start) {
  std::set<Step> reached;
  for (std::vector<Step> open = {start}; !open.empty();) {
    const Step from = open.back();
    open.pop_back();
    for (Step to = Step::kSite; to != Step::kWait; to = static_cast<Step>(static_cast<int>(to) + 1)) {
      if (is_valid_step_transition(from, to) && reached.insert(to).second) open.push_back(to);
    }
  }
  return reached;
}

TEST(Steps, EveryStepIsReachable) {
  EXPECT_EQ(steps_reachable_from(Step::kSite).size(), static_cast<std::size_t>(Step::kWait));
}

TEST(Steps, NoStepAfterTheKeyReturnsToOneThatChangesTheFacts) {
  EXPECT_GT(*steps_reachable_from(Step::kKey).begin(), Step::kKey);
}

TEST(Steps, NoSecondHeadCanFollowTheStartOfTheBody) {
  EXPECT_EQ(steps_reachable_from(Step::kBody), (std::set{Step::kBody, Step::kFinish}));
}

}  // namespace
}  // namespace meridian::edge
