#include "lib/base/fair_share.h"

#include <gtest/gtest.h>

#include <numeric>
#include <random>
#include <vector>

namespace meridian {
namespace {

struct FairlySharedPool {
  std::uint64_t limit;
  std::vector<std::uint64_t> held;

  std::uint64_t total() const { return std::accumulate(held.begin(), held.end(), std::uint64_t{0}); }
  bool try_acquire(std::size_t owner) {
    if (total() >= fair_limit(limit, held[owner] + 1)) return false;
    ++held[owner];
    return true;
  }
};

TEST(FairShare, SingleOwnerGetsExactlyTheLimit) {
  for (std::uint64_t limit = 0; limit < 200; ++limit) {
    FairlySharedPool pool{limit, {0}};
    for (int i = 0; i < 300; ++i) pool.try_acquire(0);
    EXPECT_EQ(pool.total(), limit);
  }
}

// Owner 0 starts with everything. The oracle is the equal split, whatever the owners' request rates are.
TEST(FairShare, GreedyOwnersConvergeToEqualSharesAndLeaveCapacityForANewOwner) {
  for (unsigned seed = 0; seed < 40; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    const std::size_t greedy = 1 + random() % 6;
    FairlySharedPool pool{100 + random() % 200, std::vector<std::uint64_t>(greedy + 1)};
    pool.held[0] = pool.limit;
    for (int step = 0; step < 1000; ++step) {
      for (std::size_t owner = 0; owner < greedy; ++owner) {
        for (std::size_t tries = greedy - owner; tries > 0; --tries) pool.try_acquire(owner);
      }
      std::uint64_t unit = random() % pool.total();
      std::size_t holder = 0;
      while (unit >= pool.held[holder]) unit -= pool.held[holder++];
      ASSERT_GE(pool.total(), pool.limit);
      ASSERT_LE(pool.total() * 4, pool.limit * 5 + 3);
      --pool.held[holder];
    }
    for (std::size_t owner = 0; owner < greedy; ++owner) EXPECT_GE(pool.held[owner] + 4, pool.limit / greedy);
    EXPECT_TRUE(pool.try_acquire(greedy));
  }
}

TEST(FairShare, UnitsAreCountedUntilDestroyedOrReplaced) {
  const auto count = std::make_shared<HeldCount>(0);
  HeldUnit unit(count);
  EXPECT_EQ(HeldUnit(count).held(), 2U);
  unit = HeldUnit(count);
  EXPECT_EQ(unit.held(), 1U);
  unit = HeldUnit();
  EXPECT_EQ(count->load(), 0U);
  EXPECT_EQ(fair_limit(8, unit.held()), 8U);
}

}  // namespace
}  // namespace meridian
