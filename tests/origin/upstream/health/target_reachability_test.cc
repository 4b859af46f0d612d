#include "origin/upstream/health/target_reachability.h"

#include <gtest/gtest.h>

namespace meridian::upstream {
namespace {

TEST(TargetReachability, ASecondOutageWithinAMinuteIsFlapping) {
  TargetReachability target;
  const auto flaps_after_outage = [&](std::int64_t now_ms) {
    target.set_unreachable();
    return target.set_reachable(now_ms) && target.is_flapping(now_ms);
  };
  EXPECT_FALSE(flaps_after_outage(0));
  EXPECT_TRUE(flaps_after_outage(10'000));
  EXPECT_FALSE(target.is_flapping(70'000));
  EXPECT_TRUE(flaps_after_outage(80'000));
  EXPECT_FALSE(flaps_after_outage(300'000));
}

}  // namespace
}  // namespace meridian::upstream
