#include "edge/limits/site_load_table.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <random>

#include "edge/limits/load_shed_policy.h"

namespace meridian::edge::limits {
namespace {

// The oracle of max-min fairness: removes one unit at a time from the site that has most.
std::vector<std::uint64_t> cut_largest_loads(std::vector<std::uint64_t> loads, std::uint64_t units) {
  for (; units > 0; --units) --*std::max_element(loads.begin(), loads.end());
  return loads;
}

TEST(SiteLoadTable, GeneratedLoadsAreCutLikeTheOracle) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    SiteLoadTable table;
    std::vector<std::uint64_t> loads(1 + random() % 12);
    for (std::uint32_t site = 0; site < loads.size(); ++site) {
      const std::uint64_t scale = std::uint64_t{1} << random() % 8;
      loads[site] = scale * (2 + random() % 4);
      table.find_or_add(site)->add(loads[site], 0);
    }
    const std::uint64_t total = std::accumulate(loads.begin(), loads.end(), std::uint64_t{0});
    const std::uint64_t excess = seed % 4 == 0 ? total : random() % total;
    const std::vector<std::uint64_t> kept = cut_largest_loads(loads, excess);
    for (std::uint32_t site = 0; site < loads.size(); ++site) {
      const double shed =
          table.shed_fraction(*table.find_or_add(site),
                              static_cast<double>(excess) / static_cast<double>(total), ShedReason::kLag, 0);
      std::uint64_t not_heavier = 0;
      for (const std::uint64_t load : loads) not_heavier += load <= loads[site] ? load : 0;
      const bool is_light = 4 * not_heavier <= total;
      EXPECT_NEAR(shed * static_cast<double>(loads[site]),
                  is_light ? 0 : static_cast<double>(loads[site] - kept[site]), is_light ? 0 : 1);
    }
  }
}

TEST(SiteLoadTable, OpenRequestsCountForMemoryAndDescriptorsButNotForLag) {
  SiteLoadTable table;
  const auto busy = table.find_or_add(1);
  const auto holding = table.find_or_add(2);
  busy->add(1000, 0);
  table.set_open_request_counter([&] {
    for (int i = 0; i < 10; ++i) holding->count_open_request();
  });
  for (const ShedReason cause : {ShedReason::kMemory, ShedReason::kLag, ShedReason::kDescriptors}) {
    EXPECT_EQ(table.shed_fraction(*busy, 1, cause, 0), cause == ShedReason::kLag ? 1 : 0);
    EXPECT_EQ(table.shed_fraction(*holding, 1, cause, 0), cause == ShedReason::kLag ? 0 : 1);
  }
}

TEST(SiteLoadTable, LoadSurvivesAReloadAndFadesWithTime) {
  SiteLoadTable table;
  const auto former = table.find_or_add(1);
  former->add(100'000, 0);
  table.remove_unused_entries();
  for (const std::int64_t now_ms : {0, 20'000, 65'536}) {
    table.find_or_add(2)->add(100, now_ms);
    EXPECT_EQ(table.shed_fraction(*former, 1, ShedReason::kLag, now_ms), now_ms == 0 ? 1 : 0);
  }
}

// Simulates a worker whose every pass handles the misses that arrived during the previous pass.
TEST(SiteLoadTable, SimulatedFloodsOfSeveralSitesKeepTheLagBoundedAndSpareAllOtherSites) {
  constexpr std::uint32_t kSites = 10'000;
  constexpr double kMissUs = 100, kRefusalUs = 10, kQuietLoad = 0.2;
  for (unsigned seed = 0; seed < 3; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    SiteLoadTable table;
    std::vector<std::shared_ptr<SiteLoad>> sites(kSites);
    for (std::uint32_t site = 0; site < kSites; ++site) sites[site] = table.find_or_add(site);
    const std::size_t noisy = 1 + 4 * seed;
    LoadShedPolicy policy;
    double pass_us = 5000;
    for (std::int64_t now_ms = 0; now_ms < 20'000;) {
      const double capacity = std::exchange(pass_us, 0) / kMissUs;
      const auto arrive = [&](SiteLoad& site, double misses) {
        site.add(static_cast<std::uint64_t>(misses) * SiteLoad::kMissCost, now_ms);
        const double shed = table.shed_fraction(site, policy.shed_level().misses, ShedReason::kLag, now_ms);
        pass_us += misses * (shed * kRefusalUs + (1 - shed) * kMissUs);
        return shed;
      };
      for (std::size_t site = 0; site < noisy; ++site)
        arrive(*sites[site], 2 * capacity / static_cast<double>(noisy));
      for (int i = 0; i < capacity * kQuietLoad; ++i)
        ASSERT_EQ(arrive(*sites[noisy + random() % (kSites - noisy)], 1), 0);
      now_ms += 1 + static_cast<std::int64_t>(pass_us / 1000);
      policy.record_load_sample(
          {static_cast<std::int64_t>(pass_us), static_cast<std::uint64_t>(2 * capacity)}, {50'000, 200},
          now_ms);
    }
    EXPECT_LT(pass_us, 1e6);
  }
}

TEST(SiteLoadTable, QuietSiteIsNotShedForTheMemoryOfIdleConnections) {
  SiteLoadTable table;
  const auto quiet = table.find_or_add(1);
  quiet->add(100 * SiteLoad::kMissCost, 0);
  table.set_idle_connection_counter([] { return std::size_t{500}; });
  EXPECT_EQ(table.shed_fraction(*quiet, 1, ShedReason::kMemory, 0), 0);
  EXPECT_EQ(table.shed_fraction(*quiet, 1, ShedReason::kLag, 0), 1);
}

}  // namespace
}  // namespace meridian::edge::limits
