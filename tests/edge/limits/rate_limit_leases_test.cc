#include "edge/limits/rate_limit_leases.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <thread>

namespace meridian::edge::limits {
namespace {

class RateLimitLeasesTest : public ::testing::Test {
 protected:
  using Query = RateLimitTable::Query;
  static int allowed(RateLimitLeases& worker, const Query& query, int requests, std::int64_t now_ms = 0) {
    int count = 0;
    for (int i = 0; i < requests; ++i) count += worker.try_acquire(query, now_ms).is_allowed ? 1 : 0;
    return count;
  }
  // Returns the times of the allowed requests of bursty traffic on both workers.
  std::vector<std::int64_t> run_bursts(const Query& query) {
    std::mt19937 random(static_cast<unsigned>(query.key));
    std::vector<std::int64_t> times;
    for (std::int64_t now_ms = 0; now_ms < 20'000; now_ms += random() % 200 == 0 ? 700 : 1) {
      RateLimitLeases& worker = random() % 2 == 0 ? first_ : second_;
      const int count = allowed(worker, query, static_cast<int>(random() % 12), now_ms);
      times.insert(times.end(), static_cast<std::size_t>(count), now_ms);
    }
    return times;
  }

  RateLimitTable table_{RateLimitTable::kWays, 1};
  RateLimitLeases first_{table_};
  RateLimitLeases second_{table_};
  const Query thousand_{1, {1000, 60, 0}};
};

TEST_F(RateLimitLeasesTest, TwoHotKeysRarelyReachTheTable) {
  const Query keys[] = {{1, {1'000'000, 60, 0}}, {2, {1'000'000, 1, 100'000}}};
  for (int i = 0; i < 20'000; ++i) {
    RateLimitLeases& worker = i % 2 == 0 ? first_ : second_;
    for (const Query& key : keys) ASSERT_TRUE(worker.peek(key, i / 200).is_allowed);
    for (const Query& key : keys) ASSERT_TRUE(worker.try_acquire(key, i / 200).is_allowed);
  }
  EXPECT_LT(first_.table_call_count() + second_.table_call_count(), 200U);
}

TEST_F(RateLimitLeasesTest, RemainingIsExactForOneWorkerAndForSmallLimits) {
  for (std::uint32_t left = 1000; left-- > 0;)
    ASSERT_EQ(first_.try_acquire(thousand_, 0).quota_status.remaining, left);
  for (std::uint32_t left = 64; left-- > 0;)
    ASSERT_EQ((left % 2 == 0 ? first_ : second_).try_acquire({2, {64, 60, 0}}, 0).quota_status.remaining,
              left);
}

TEST_F(RateLimitLeasesTest, UnspentTokensAreRevokedBeforeARejection) {
  EXPECT_EQ(allowed(first_, thousand_, 5), 5);
  EXPECT_EQ(allowed(second_, thousand_, 995), 995);
  EXPECT_FALSE(first_.peek(thousand_, 0).is_allowed);
  EXPECT_EQ(allowed(first_, thousand_, 5), 0);
}

TEST_F(RateLimitLeasesTest, ConcurrentWorkersGetExactlyTheLimit) {
  std::atomic<int> total{0};
  std::vector<std::thread> threads(4);
  for (std::thread& thread : threads) {
    thread = std::thread([&] {
      RateLimitLeases worker(table_);
      total += allowed(worker, {1, {100'000, 60, 0}}, 30'000);
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(total, 100'000);
}

TEST_F(RateLimitLeasesTest, NoWindowExceedsTheLimit) {
  const std::vector<std::int64_t> times = run_bursts({1, {500, 1, 0}});
  ASSERT_GT(times.size(), 5000U);
  for (std::size_t i = 500; i < times.size(); ++i) ASSERT_GE(times[i] - times[i - 500], 1000) << i;
}

TEST_F(RateLimitLeasesTest, NoBurstExceedsTheBucket) {
  const std::vector<std::int64_t> times = run_bursts({2, {1000, 1, 300}});
  ASSERT_GT(times.size(), 5000U);
  std::int64_t used = 1;
  for (std::size_t i = 1; i < times.size(); ++i) {
    used = std::max<std::int64_t>(used - (times[i] - times[i - 1]), 0) + 1;
    ASSERT_LE(used, 300) << i;
  }
}

TEST_F(RateLimitLeasesTest, EvenRequestsAt93PercentOfTheRatePass) {
  for (int i = 0; i < 4 * 9300; ++i)
    ASSERT_EQ(allowed(i % 2 == 0 ? first_ : second_, {1, {10'000, 1, 0}}, 1, i * 1000 / 9300), 1) << i;
}

TEST_F(RateLimitLeasesTest, AnAbandonedLeaseCountsFromItsExpiry) {
  allowed(first_, thousand_, 20);
  EXPECT_EQ(second_.peek(thousand_, 59'000).quota_status.remaining, 980U);
  EXPECT_EQ(second_.peek(thousand_, 60'300).quota_status.remaining, 1000U);
}

TEST_F(RateLimitLeasesTest, ALoweredLimitAppliesAtOnce) {
  allowed(first_, thousand_, 5);
  EXPECT_EQ(allowed(first_, {1, {8, 60, 0}}, 20), 3);
}

TEST_F(RateLimitLeasesTest, LeasedTokensCanBeRefunded) {
  allowed(first_, thousand_, 10);
  for (int i = 0; i < 10; ++i) table_.refund(thousand_, 0);
  EXPECT_EQ(allowed(first_, thousand_, 1100), 1000);
}

TEST_F(RateLimitLeasesTest, PeersGetSpentTokensAndTheirCountsEndALease) {
  const Query shared{1, thousand_.quota, 1, true};
  for (int round = 0; round < 2; ++round) {
    allowed(first_, shared, 10);
    EXPECT_EQ(table_.take_unsent_counts(0).at(0).allowed_requests, 10);
  }
  allowed(first_, shared, 10);
  table_.add_peer_count({1, shared.quota, 965, 0}, 1, 0);
  EXPECT_EQ(allowed(first_, shared, 20), 5);
}

TEST_F(RateLimitLeasesTest, CollidingKeysNeitherSpendNorLoseALease) {
  allowed(first_, thousand_, 30);
  for (std::uint64_t i = 1; i < 50; ++i)
    allowed(first_, {1 + i * RateLimitLeases::kSlots, thousand_.quota}, 3,
            static_cast<std::int64_t>(i) * 100);
  EXPECT_EQ(allowed(first_, thousand_, 1000, 5000), 970);
}

}  // namespace
}  // namespace meridian::edge::limits
