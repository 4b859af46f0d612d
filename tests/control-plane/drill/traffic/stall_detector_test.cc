#include "control-plane/drill/traffic/stall_detector.h"

#include <gtest/gtest.h>

namespace meridian::drill {
namespace {

TEST(DrillStallDetector, TimerThatIsAlwaysALittleLateHidesNoFailure) {
  StallDetector detector(200'000, 3 * kSecondUs);
  for (std::int64_t now_us = 0; now_us < 10 * kSecondUs; now_us += 500'000) {
    RequestSample sample{
        .latency_us = 3'000'000, .planned_us = now_us - 3'000'000, .outcome = RequestOutcome::kTimedOut};
    detector.mark_stalled_samples(now_us, {&sample, 1});
    EXPECT_FALSE(sample.is_stalled);
  }
}

TEST(DrillStallDetector, MarksOnlyFailuresThatAPauseExplains) {
  StallDetector detector(kSecondUs, 3 * kSecondUs);
  const auto is_stalled = [&](std::int64_t now_s, std::uint32_t latency_us) {
    RequestSample sample{.latency_us = latency_us,
                         .planned_us = now_s * kSecondUs - latency_us,
                         .outcome = RequestOutcome::kNoConnection};
    detector.mark_stalled_samples(now_s * kSecondUs, {&sample, 1});
    return sample.is_stalled;
  };
  for (std::int64_t now_s = 1; now_s <= 5; ++now_s) EXPECT_FALSE(is_stalled(now_s, 3'000'000));
  EXPECT_TRUE(is_stalled(10, 3'000'000));
  EXPECT_FALSE(is_stalled(11, 1000)) << "a refused connection is no effect of the pause";
  for (std::int64_t now_s = 12; now_s <= 20; ++now_s) EXPECT_EQ(is_stalled(now_s, 3'000'000), now_s < 15);
}

}  // namespace
}  // namespace meridian::drill
