#include "edge/store/recent_removals.h"

#include <gtest/gtest.h>

#include "edge/tiers/object.h"

namespace meridian::edge {
namespace {

TEST(RecentRemovals, CoversWhatIsNotYoungerThanTheRemoval) {
  RecentRemovals removals;
  removals.record_removal(7, 100);
  EXPECT_TRUE(removals.was_removed_since(7, 99, false));
  EXPECT_TRUE(removals.was_removed_since(7, 100, false))
      << "in the same second nobody knows which came first";
  EXPECT_FALSE(removals.was_removed_since(7, 101, false));
  EXPECT_FALSE(removals.was_removed_since(8, 50, false));
  removals.record_removal(7, 200);
  EXPECT_TRUE(removals.was_removed_since(7, 150, false));
}

// What had to be forgotten makes everything as old doubtful, where the asker must be sure.
TEST(RecentRemovals, WhatIsForgottenIsAnsweredByItsTime) {
  RecentRemovals removals;
  for (std::uint64_t i = 0; i < RecentRemovals::kMaxEntries + 10; ++i)
    removals.record_removal(1000 + i, static_cast<std::int64_t>(i));
  EXPECT_FALSE(removals.was_removed_since(1000, 0, false));
  EXPECT_TRUE(removals.was_removed_since(1000, 0, true));
  EXPECT_TRUE(removals.was_removed_since(99, 9, true)) << "perhaps it was one of the forgotten";
  EXPECT_FALSE(removals.was_removed_since(99, 10, true));
  EXPECT_TRUE(removals.was_removed_since(1010, 10, false));
}

TEST(RecentRemovals, AKeyRemovedAgainIsNotForgottenWithItsFirstTime) {
  RecentRemovals removals;
  removals.record_removal(1, 5);
  for (std::uint64_t i = 0; i < RecentRemovals::kMaxEntries - 1; ++i) removals.record_removal(1000 + i, 6);
  removals.record_removal(1, 7);
  EXPECT_TRUE(removals.was_removed_since(1, 7, false));
}

TEST(RecentRemovals, VariantsAndPartsBelongToTheirPrimaryKey) {
  EXPECT_EQ(primary_key_hash("http://a.test/x"), hash_cache_key("http://a.test/x"));
  EXPECT_EQ(primary_key_hash("http://a.test/x\naccept-language:de"), hash_cache_key("http://a.test/x"));
  EXPECT_EQ(primary_key_hash("http://a.test/x\n\n206"), hash_cache_key("http://a.test/x"));
}

}  // namespace
}  // namespace meridian::edge
