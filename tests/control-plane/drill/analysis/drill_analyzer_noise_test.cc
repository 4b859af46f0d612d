#include <gtest/gtest.h>

#include <random>

#include "control-plane/drill/analysis/drill_analyzer.h"
#include "control-plane/drill/traffic/clients.h"

namespace meridian::drill {
namespace {

// The test decides who suffers, and adds the stray failures of a busy machine to all clients.
TEST(DrillHarm, ShareOfUsersIsWithinTenPointsDespiteStrayFailures) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const auto below = [&](unsigned count) { return static_cast<std::int64_t>(random() % count); };
    DrillMeasurements record;
    record.interval_us = kSecondUs / (2 + below(4));
    record.fault_us = kSecondUs;
    record.heal_us = record.end_us = 25 * kSecondUs;
    const std::int64_t places = 2 + below(4), edges = 1 + below(3), noise_per_mille = below(20);
    const std::int64_t detection_us = (2 + below(6)) * kSecondUs, ttl_us = (1 + below(10)) * kSecondUs;
    for (std::uint32_t client = 0; client < places * 10; ++client) {
      record.clients.push_back({client / 10, ClientKind::kNewConnection, "plain"});
      const auto cached_us =
          static_cast<std::int64_t>(kCachePhases[client % 5] * static_cast<double>(ttl_us));
      for (std::int64_t i = 0; i * record.interval_us < record.end_us; ++i) {
        const std::int64_t since_us = i * record.interval_us - record.fault_us;
        // One edge of the first place's region is dead.
        const bool suffers =
            client < 10 && i % edges == 0 && since_us >= 0 && since_us < detection_us + cached_us;
        const bool fails = suffers || below(1000) < noise_per_mille;
        record.samples.push_back({client, 1000, i * record.interval_us, 0, 0,
                                  fails ? RequestOutcome::kTimedOut : RequestOutcome::kGood});
      }
    }
    const double users = DrillAnalyzer(record).user_impact([](std::size_t) { return true; }).users;
    EXPECT_NEAR(users, 1 / static_cast<double>(places * edges), 0.1) << "seed " << seed;
  }
}

}  // namespace
}  // namespace meridian::drill
