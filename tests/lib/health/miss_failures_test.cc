#include "lib/health/miss_failures.h"

#include <gtest/gtest.h>

#include <random>

namespace meridian::health {
namespace {

// Returns the number of seconds in which the failures had risen.
int run_misses(MissFailures& misses, std::mt19937& random, int seconds, unsigned rate, double share,
               bool is_incident) {
  int risen = 0;
  for (int i = 0; i < seconds; ++i) {
    misses.record(rate, std::binomial_distribution<unsigned>(rate, share)(random), is_incident);
    risen += misses.has_risen() ? 1 : 0;
  }
  return risen;
}

TEST(MissFailures, OnlyARiseDuringAnIncidentCountsAndItOutlastsTheClients) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const auto rate = static_cast<unsigned>(20 + random() % 200);
    const double usual = static_cast<double>(random() % 45) / 100;
    MissFailures misses;
    EXPECT_EQ(run_misses(misses, random, 300, rate, usual, false), 0) << seed;
    EXPECT_EQ(run_misses(misses, random, 60, rate, usual, true), 0) << seed;
    EXPECT_GE(run_misses(misses, random, 10, rate, 1, true), 4) << seed;
    EXPECT_EQ(run_misses(misses, random, 100, 0, 0, true), 100) << seed;
    EXPECT_LT(run_misses(misses, random, 10, rate, usual, true), 6) << seed;
    EXPECT_EQ(run_misses(misses, random, 10, rate, 1, false), 0) << seed;
  }
}

TEST(MissFailures, OneClientThatLeavesIsNoEvidence) {
  std::mt19937 random(1);
  MissFailures misses;
  run_misses(misses, random, 10, 0, 0, true);
  EXPECT_EQ(run_misses(misses, random, 1, 6, 1, true), 0);
  EXPECT_EQ(run_misses(misses, random, 1, 1, 1, true), 1);
}

}  // namespace
}  // namespace meridian::health
