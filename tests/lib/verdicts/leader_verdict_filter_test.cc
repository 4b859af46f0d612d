#include "lib/verdicts/leader_verdict_filter.h"

#include <gmock/gmock.h>

namespace meridian::verdicts {
namespace {

TEST(LeaderVerdictFilter, OnlyNewFailuresWaitForTheNameServersCount) {
  const auto disputes_all = [](const wire::RegionHealthVerdict&) { return true; };
  const wire::RegionHealthVerdict up{"eu", wire::RegionHealthState::kUp, {}, 0, {}};
  const wire::RegionHealthVerdict dead{"eu", wire::RegionHealthState::kDead, {}, 0, {}};
  LeaderVerdictFilter filter;
  filter.set_received({dead});
  filter.update(disputes_all);
  EXPECT_THAT(filter.accepted(), testing::ElementsAre(up));
  EXPECT_TRUE(filter.is_withholding());
  EXPECT_THAT(filter.update([](const auto&) { return false; }), testing::ElementsAre(dead));
  EXPECT_THAT(filter.update(disputes_all), testing::IsEmpty());
  EXPECT_THAT(filter.accepted(), testing::ElementsAre(dead));
  filter.set_received({up});
  EXPECT_THAT(filter.update(disputes_all), testing::ElementsAre(up));
}

TEST(LeaderVerdictFilter, ADisputedFaultDoesNotDelayAnother) {
  const wire::AddressFault of_site{"192.0.2.1", "shop"}, of_address{"192.0.2.1", ""};
  LeaderVerdictFilter filter;
  filter.set_received({{"eu", wire::RegionHealthState::kUp, {}, 0, {}, {of_address, of_site}}});
  filter.update([](const wire::RegionHealthVerdict& each) { return each.faults.at(0).site.empty(); });
  EXPECT_THAT(filter.accepted().at(0).faults, testing::ElementsAre(of_site));
}

}  // namespace
}  // namespace meridian::verdicts
