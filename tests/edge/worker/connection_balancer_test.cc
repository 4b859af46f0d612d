#include "edge/worker/connection_balancer.h"

#include <gtest/gtest.h>

#include <array>

#include "lib/stats/registry.h"

namespace meridian::edge {
namespace {

class ConnectionBalancerTest : public ::testing::Test {
 protected:
  using Counts = std::array<std::size_t, 3>;
  ConnectionBalancerTest() {
    for (std::size_t i = 0; i < open_.size(); ++i) {
      balancer_.attach(i, *loop_, counters_, [this, i](const AcceptedSocket&, auto registration) {
        open_[i].push_back(std::move(registration));
        return true;
      });
      balancer_.resume(i);
    }
  }
  // Returns the open connections of each worker after the first worker has accepted `count` more.
  Counts accept(std::int64_t count) {
    for (std::int64_t i = 0; i < count; ++i) balancer_.dispatch(0, {});
    loop_->run_once();
    return {open_[0].size(), open_[1].size(), open_[2].size()};
  }
  void measure(const std::array<double, 3>& utilization) {
    for (int period = 0; period < 2; ++period) balancer_.record_utilization(utilization);
  }

  ManualClock clock_;
  const std::unique_ptr<EventLoop> loop_ = *EventLoop::create(clock_);
  stats::ThreadCounters counters_;
  ConnectionBalancer balancer_{3};
  std::array<std::vector<ConnectionBalancer::Registration>, 3> open_;
};

TEST_F(ConnectionBalancerTest, SimultaneousConnectionsSpreadDespiteUnevenIdleOnes) {
  EXPECT_EQ(accept(30), (Counts{10, 10, 10}));
  open_[2].clear();
  measure({0.02, 0.01, 0});
  EXPECT_EQ(accept(6), (Counts{12, 12, 2}));
}

TEST_F(ConnectionBalancerTest, IdleConnectionsThatOpenSlowlySpreadByNumber) {
  for (int i = 0; i < 6; ++i) {
    accept(1);
    measure({0, 0.03, 0.01});
  }
  EXPECT_EQ(accept(0), (Counts{2, 2, 2}));
}

TEST_F(ConnectionBalancerTest, ASaturatedWorkerGetsNoConnection) {
  measure({1, 0, 0});
  EXPECT_EQ(accept(40), (Counts{0, 20, 20}));
}

TEST_F(ConnectionBalancerTest, TheLoadOfAClosedConnectionIsForgotten) {
  accept(1);
  measure({1, 0, 0});
  open_[0].clear();
  EXPECT_EQ(accept(3), (Counts{1, 1, 1}));
}

TEST_F(ConnectionBalancerTest, ShortConnectionsStayIfLoadsAreSimilar) {
  measure({0.35, 0.3, 0.3});
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(accept(1), (Counts{1, 0, 0}));
    open_[0].clear();
  }
}

TEST_F(ConnectionBalancerTest, ConnectionsBeyondTheBudgetStay) {
  measure({1, 0, 0});
  EXPECT_EQ(accept(ConnectionBalancer::kBurst + 50)[0], 50U);
  clock_.advance_ms(10 * ConnectionBalancer::kIntervalMs);
  loop_->run_once();
  EXPECT_EQ(accept(11)[0], 51U);
}

TEST_F(ConnectionBalancerTest, PauseServesConnectionsInTransitAndAdmitsNoMore) {
  for (int i = 0; i < 3; ++i) balancer_.dispatch(0, {});
  EXPECT_TRUE(open_[1].empty());
  for (std::size_t i = 0; i < 3; ++i) balancer_.pause(i);
  EXPECT_EQ(open_[1].size(), 1U);
  EXPECT_EQ(accept(3), (Counts{4, 1, 1}));
}

TEST_F(ConnectionBalancerTest, AReloadedWorkerPassesOnlyToReloadedWorkers) {
  for (const std::size_t i : {0U, 2U}) {
    balancer_.pause(i);
    balancer_.resume(i);
  }
  EXPECT_EQ(accept(4), (Counts{2, 0, 2}));
}

}  // namespace
}  // namespace meridian::edge
