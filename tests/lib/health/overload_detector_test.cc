#include "lib/health/overload_detector.h"

#include <gtest/gtest.h>

#include <random>

namespace meridian::health {
namespace {

struct Uplink {
  // Returns the number of seconds with an overload. The rate changes linearly.
  int run(int seconds, double first_rate, double last_rate, double slow_above) {
    int overloaded = 0;
    for (int i = 1; i <= seconds; ++i) {
      const double rate = first_rate + (last_rate - first_rate) * i / seconds;
      requests += rate > 0 ? std::poisson_distribution<std::uint64_t>(rate)(random) : 0;
      detector.record(requests, rate > slow_above);
      overloaded += detector.is_overloaded() ? 1 : 0;
    }
    return overloaded;
  }
  double draw_rate() { return static_cast<double>(50 + random() % 5000); }

  std::mt19937 random;
  OverloadDetector detector = {};
  std::uint64_t requests = 0;
};

constexpr double kNeverSlow = 1e9, kAlwaysSlow = -1;

TEST(OverloadDetector, ADelayThatBeginsWithTheClientsOfAnotherRegionLastsAsLongAsTheyDo) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    Uplink uplink{std::mt19937(seed)};
    const double usual = uplink.draw_rate(), capacity = usual * (1.1 + static_cast<double>(seed % 4) / 10);
    EXPECT_EQ(uplink.run(120, usual, usual, capacity), 0) << seed;
    uplink.run(30, usual, 2 * usual, capacity);
    EXPECT_EQ(uplink.run(3600, 2 * usual, 2 * usual, capacity), 3600) << seed;
    uplink.run(31, usual, usual, capacity);
    EXPECT_FALSE(uplink.detector.is_overloaded()) << seed;
  }
}

TEST(OverloadDetector, ADelayAtACarriedRateIsAFault) {
  int mistaken = 0;
  for (unsigned seed = 0; seed < 200; ++seed) {
    Uplink uplink{std::mt19937(seed)};
    const double usual = uplink.draw_rate();
    uplink.run(60, 0, 0, kNeverSlow);
    EXPECT_EQ(uplink.run(15, usual, usual, kNeverSlow), 0) << seed;
    mistaken += uplink.run(30, usual, usual, kAlwaysSlow) > 0 ? 1 : 0;
  }
  EXPECT_LE(mistaken, 4);
}

TEST(OverloadDetector, TrafficThatBeginsAfterTheDelayDoesNotExplainIt) {
  Uplink uplink{std::mt19937(1)};
  uplink.run(60, 1, 1, kNeverSlow);
  EXPECT_EQ(uplink.run(60, 500, 500, kAlwaysSlow), 0);
}

TEST(OverloadDetector, AnOverloadEndsAtOnceIfTheClientsVanishAndLaterIfTheDelayOutlastsThem) {
  for (const auto& [rate, seconds] : {std::pair(0.0, 4), std::pair(50.0, 34)}) {
    Uplink uplink{std::mt19937(1)};
    uplink.run(60, 100, 100, 150);
    EXPECT_GT(uplink.run(10, 300, 300, 150), 7);
    EXPECT_GE(uplink.run(seconds, rate, rate, kAlwaysSlow), seconds - 4) << rate;
    EXPECT_FALSE(uplink.detector.is_overloaded()) << rate;
  }
}

}  // namespace
}  // namespace meridian::health
