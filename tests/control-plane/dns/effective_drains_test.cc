#include "control-plane/dns/effective_drains.h"

#include <gmock/gmock.h>

#include <deque>
#include <random>
#include <ranges>

namespace meridian::name_server {
namespace {

struct DrainingServer {
  wire::Drains followed;
  bool differs_from_log = false;
  EffectiveDrains drains{[this](const wire::Drains& now, bool differs) {
    followed = now;
    differs_from_log = differs;
  }};
  std::vector<std::string> regions() const {
    return followed | std::views::keys | std::ranges::to<std::vector>();
  }
};

TEST(EffectiveDrains, WithoutALeaderAllServersFollowTheLatestLogThatAnyOfThemHasSeen) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    std::deque<DrainingServer> servers(2 + random() % 4);
    wire::LoggedDrains log{.era = seed};
    std::vector<std::string> latest_seen;
    for (DrainingServer& server : servers) server.drains.set_logged(log);
    for (log.seq = 1; log.seq < 12; ++log.seq) {
      const std::string region = "r" + std::to_string(random() % 3);
      if (log.regions.erase(region) == 0) log.regions[region];
      for (DrainingServer& server : servers) {
        if (random() % 4 != 0) continue;
        server.drains.set_logged(log);
        latest_seen = server.regions();
      }
    }
    for (DrainingServer& server : servers) {
      const std::vector<std::string> own = server.regions();
      std::vector<wire::DrainState> others;
      for (const DrainingServer& other : servers) {
        if (&other != &server) others.push_back(other.drains.own());
      }
      server.drains.set_neighbours(others);
      EXPECT_EQ(server.regions(), latest_seen) << seed;
      EXPECT_EQ(server.differs_from_log, own != latest_seen) << seed;
      server.drains.set_neighbours(std::vector<wire::DrainState>());
      EXPECT_EQ(server.regions(), latest_seen) << "the neighbours have fallen silent; seed " << seed;
      server.drains.set_neighbours(std::nullopt);
      EXPECT_EQ(server.regions(), own) << "a leader is back; seed " << seed;
    }
  }
}

TEST(EffectiveDrains, PositionsOfAnotherEraAreNotCompared) {
  DrainingServer server;
  server.drains.set_logged({1, 5, {{"eu", {}}}});
  server.drains.set_neighbours(std::vector{wire::DrainState{.logged = {2, 900}}});
  EXPECT_THAT(server.regions(), testing::ElementsAre("eu"));
}

TEST(EffectiveDrains, ALocalDrainSpreadsFromHalfOfTheServersAndEndsWithThem) {
  const wire::DrainState holding{.local = {{"eu", {.is_withheld = true}}}}, other;
  DrainingServer server;
  server.drains.set_neighbours(std::vector{holding, other});
  EXPECT_THAT(server.regions(), testing::IsEmpty());
  server.drains.set_neighbours(std::vector{holding, holding});
  EXPECT_EQ(server.followed, (wire::Drains{{"eu", {.at_once = true, .is_withheld = true}}}));
  EXPECT_EQ(server.drains.own(), wire::DrainState());
  server.drains.set_local({{"eu", {}}});
  EXPECT_EQ(server.followed, (wire::Drains{{"eu", {}}})) << "an operator's drain prevails";
  server.drains.set_local({});
  server.drains.set_neighbours(std::vector{other, other});
  EXPECT_THAT(server.regions(), testing::IsEmpty());
}

}  // namespace
}  // namespace meridian::name_server
