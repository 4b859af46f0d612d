#include "edge/telemetry/cache_outcome.h"

#include <gtest/gtest.h>

#include <array>
#include <string>

namespace meridian::edge {
namespace {

std::string cache_status_of(const CacheOutcome& outcome) {
  std::array<char, http::kCacheStatusBytes> buffer{};
  return std::string(http::write_cache_status(outcome.cache_status(), "edge", buffer));
}

TEST(CacheOutcome, AHitNamesAColdTier) {
  CacheOutcome outcome;
  outcome.record_hit(stats::Tier::kSsd, true, 5);
  EXPECT_EQ(cache_status_of(outcome), "edge; hit; ttl=5; detail=ssd");
}

TEST(CacheOutcome, ARevalidatedBodyKeepsItsTier) {
  CacheOutcome outcome;
  outcome.record_miss(http::MissReason::kStale);
  outcome.record_forwarded(stats::CacheResult::kMiss);
  outcome.record_revalidated({304, false}, stats::Tier::kSsd);
  EXPECT_EQ(outcome.result(), stats::CacheResult::kRevalidated);
  EXPECT_EQ(outcome.serving_tier(), stats::Tier::kSsd);
  EXPECT_EQ(cache_status_of(outcome), "edge; fwd=stale; fwd-status=304; stored");
}

TEST(CacheOutcome, AThrottledFetchWithAStaleCopyIsAHitWithTheReason) {
  CacheOutcome outcome;
  outcome.record_forwarded(stats::CacheResult::kMiss);
  outcome.record_throttled("overload");
  outcome.record_throttled_stale(stats::Tier::kRam, -3);
  EXPECT_EQ(outcome.result(), stats::CacheResult::kStale);
  EXPECT_EQ(cache_status_of(outcome), "edge; hit; ttl=-3; detail=overload");
}

TEST(CacheOutcome, ARestartForgetsTheAbandonedFetch) {
  CacheOutcome outcome;
  outcome.record_forwarded(stats::CacheResult::kMiss);
  outcome.reset_for_retry();
  EXPECT_FALSE(outcome.has_result());
  EXPECT_FALSE(outcome.is_forwarded());
}

}  // namespace
}  // namespace meridian::edge
