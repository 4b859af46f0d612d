#include "edge/store/reuse_distance_filter.h"

#include <gtest/gtest.h>

namespace meridian::edge {
namespace {

constexpr std::uint64_t kWindow = 1000;
constexpr std::uint64_t kKeyHash = 0x123456789abcdef0;

TEST(ReuseDistanceFilter, TellsAtTheSecondHitWithinTheWindow) {
  ReuseDistanceFilter seen;
  EXPECT_FALSE(seen.record_hit(kKeyHash, 100, kWindow));
  EXPECT_FALSE(seen.record_hit(kKeyHash + 1, 1000, kWindow));
  EXPECT_TRUE(seen.record_hit(kKeyHash, 100, kWindow));
}

TEST(ReuseDistanceFilter, ForgetsWhatCameLongerAgoAndCountsFromTheLastHit) {
  ReuseDistanceFilter seen;
  EXPECT_FALSE(seen.record_hit(kKeyHash, 100, kWindow));
  EXPECT_FALSE(seen.record_hit(kKeyHash + 1, 1001, kWindow));
  EXPECT_FALSE(seen.record_hit(kKeyHash, 100, kWindow));
  EXPECT_TRUE(seen.record_hit(kKeyHash, 100, kWindow));
}

TEST(ReuseDistanceFilter, BeginsAnewAfterItHasTold) {
  ReuseDistanceFilter seen;
  EXPECT_FALSE(seen.record_hit(kKeyHash, 1, kWindow));
  EXPECT_TRUE(seen.record_hit(kKeyHash, 1, kWindow));
  EXPECT_FALSE(seen.record_hit(kKeyHash, 1, kWindow));
  EXPECT_TRUE(seen.record_hit(kKeyHash, 1, kWindow));
}

TEST(ReuseDistanceFilter, TellsKeysOfOneSlotApart) {
  ReuseDistanceFilter seen;
  const std::uint64_t neighbour = kKeyHash ^ (std::uint64_t{1} << 40U);
  EXPECT_FALSE(seen.record_hit(kKeyHash, 1, kWindow));
  EXPECT_FALSE(seen.record_hit(neighbour, 1, kWindow));
  EXPECT_FALSE(seen.record_hit(kKeyHash, 1, kWindow));
}

}  // namespace
}  // namespace meridian::edge
