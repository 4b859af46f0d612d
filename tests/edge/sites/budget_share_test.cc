#include "edge/sites/budget_share.h"

#include <gtest/gtest.h>

namespace meridian::edge {
namespace {

// The configuration of one edge in a fleet of these regions.
config::EdgeConfig edge_in(const std::string& region,
                           const std::vector<std::pair<std::string, int>>& regions) {
  config::EdgeConfig config;
  config.region = region;
  config.edges = 0;
  for (const auto& [name, count] : regions) {
    std::vector<config::PeerConfig> edges(static_cast<std::size_t>(count));
    config.edges += edges.size();
    if (name == region) config.peers.emplace().members = edges;
    config.regions.push_back({name, std::move(edges)});
  }
  return config;
}

TEST(BudgetShare, TheSharesOfAllEdgesAddUpToOne) {
  const std::vector<std::pair<std::string, int>> regions = {{"ap", 1}, {"eu", 3}, {"us", 6}};
  for (const char* shield : {"", "ap", "eu", "us", "gone"}) {
    config::SiteConfig site;
    site.shield = shield;
    double sum = 0;
    for (const auto& [name, count] : regions)
      sum += count * origin_budget_share(edge_in(name, regions), site);
    EXPECT_NEAR(sum, 1, 1e-9) << shield;
  }
}

TEST(BudgetShare, TheShieldHasHalf) {
  const std::vector<std::pair<std::string, int>> regions = {{"eu", 2}, {"us", 5}};
  config::SiteConfig site;
  site.shield = "eu";
  EXPECT_DOUBLE_EQ(origin_budget_share(edge_in("eu", regions), site), 0.25);
  EXPECT_DOUBLE_EQ(origin_budget_share(edge_in("us", regions), site), 0.1);
}

TEST(BudgetShare, AnEdgeAloneHasAll) {
  config::SiteConfig site;
  EXPECT_EQ(origin_budget_share(config::EdgeConfig(), site), 1);
  site.shield = "eu";
  EXPECT_EQ(origin_budget_share(edge_in("eu", {{"eu", 1}}), site), 1);
}

}  // namespace
}  // namespace meridian::edge
