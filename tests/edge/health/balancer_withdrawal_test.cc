#include "edge/health/balancer_withdrawal.h"

#include <gtest/gtest.h>

#include <random>

#include "tests/lib/net/harness.h"

namespace meridian::edge {
namespace {

// A load balancer that drops the edge after `fall` failed checks.
struct ModelBalancer {
  std::int64_t interval_ms = 2000;
  std::int64_t fall = 3;
  std::int64_t request_pause_ms = 100;
  std::int64_t checks_end_ms = INT64_MAX;
  bool has_other_edge = true;
  std::int64_t stop_ms = 60'000;
  std::int64_t limit_ms = 100'000;

  // Returns the times from the start of the stop until the edge is dropped, and until it closes its ports.
  std::pair<std::int64_t, std::int64_t> stop_edge() const {
    ManualClock clock;
    const auto loop = meridian::test::make_loop(clock);
    std::uint64_t checks = 0, requests = 0;
    std::int64_t failures = 0, dropped_ms = -1, closed_ms = -1, now_ms = 0;
    BalancerWithdrawal withdrawal({*loop, [&] { return checks; }, [&] { return requests; },
                                   [&] { return has_other_edge; }, [](const std::string&) {}});
    for (; now_ms < stop_ms + 2 * limit_ms; now_ms += 100, clock.advance_ms(100)) {
      loop->run_once_simulated();
      if (now_ms == stop_ms) withdrawal.begin(limit_ms, [&](std::int64_t) { closed_ms = now_ms - stop_ms; });
      if (now_ms % interval_ms == 0 && now_ms < checks_end_ms) {
        ++checks;
        if (now_ms >= stop_ms && ++failures == fall) dropped_ms = now_ms - stop_ms;
      }
      if (dropped_ms < 0 && now_ms % request_pause_ms == 0) ++requests;
    }
    return {dropped_ms, closed_ms};
  }
};

TEST(BalancerWithdrawal, PortsCloseSoonAfterTheBalancerHasDroppedTheEdge) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const auto draw = [&](unsigned most) { return 1 + static_cast<std::int64_t>(random() % most); };
    ModelBalancer balancer{
        .interval_ms = 100 * draw(150), .fall = draw(5), .stop_ms = 60'000 + 100 * draw(150)};
    // Only its requests show that a balancer waits for more than three failures.
    balancer.request_pause_ms = 100 * draw(balancer.fall > 3 ? 20 : 600);
    const auto [dropped_ms, closed_ms] = balancer.stop_edge();
    EXPECT_GE(closed_ms, dropped_ms) << seed;
    EXPECT_LE(closed_ms, std::max(dropped_ms, 3 * balancer.interval_ms) + 4000) << seed;
  }
}

TEST(BalancerWithdrawal, WaitsOnlyIfThatCanMoveClients) {
  EXPECT_EQ(ModelBalancer{.has_other_edge = false}.stop_edge().second, 0);
  EXPECT_EQ(ModelBalancer{.checks_end_ms = 50'000}.stop_edge().second, 0);
  EXPECT_EQ(ModelBalancer{.interval_ms = 29'000}.stop_edge().second, 0);
  EXPECT_LE(ModelBalancer{.checks_end_ms = 61'000}.stop_edge().second, 6000);
  EXPECT_EQ((ModelBalancer{.fall = 1000, .limit_ms = 30'000}.stop_edge().second), 30'000);
}

}  // namespace
}  // namespace meridian::edge
