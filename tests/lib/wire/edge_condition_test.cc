#include "lib/wire/edge_condition.h"

#include <gtest/gtest.h>

#include <random>

#include "lib/wire/verdict.h"

namespace meridian::wire {
namespace {

TEST(EdgeCondition, SurvivesTheRoundTrip) {
  std::mt19937_64 random(28);
  for (int i = 0; i < 500; ++i) {
    EdgeHealthHeader condition{random() % 2 == 0, {}};
    for (std::uint64_t sites = random() % (EdgeHealthHeader::kMaxSites + 1); sites > 0; --sites) {
      const std::uint64_t token = random();
      condition.failing_sites.push_back(token >> (random() % 64));
    }
    EXPECT_EQ(parse_edge_condition(serialize(condition)), condition);
  }
}

TEST(EdgeCondition, SkipsUnknownWordsAndExcessSites) {
  EXPECT_EQ(parse_edge_condition("later=1  ff 12345678901234567 -1 draining"),
            (EdgeHealthHeader{true, {255}}));
  EXPECT_EQ(parse_edge_condition("tls= tls=1f detached tls=x"), (EdgeHealthHeader{false, {}, true, 0x1f}));
  EXPECT_EQ(parse_edge_condition("1 2 3 4 5 6 7 8 9 a").failing_sites.size(), EdgeHealthHeader::kMaxSites);
}

TEST(AddressFaults, SurviveTheRoundTrip) {
  std::mt19937_64 random(28);
  for (int i = 0; i < 200; ++i) {
    RegionHealthVerdict verdict{"eu", RegionHealthState::kUp, {}, 0, {}};
    for (std::uint64_t faults = random() % 12; faults > 0; --faults) {
      verdict.faults.push_back({"2001:db8::" + std::to_string(random() % 9), random() % 2 == 0 ? "" : "shop",
                                static_cast<AddressFaultState>(random() % 3),
                                random() % 2 == 0 ? "" : "status 502"});
    }
    const Result<RegionHealthVerdict> read = parse_verdict(*Json::parse(serialize(verdict)));
    ASSERT_TRUE(read) << read.error().context;
    EXPECT_EQ(*read, verdict);
  }
}

}  // namespace
}  // namespace meridian::wire
