#include <gtest/gtest.h>

#include "edge/announce/desired_announcements.h"

namespace meridian::edge {
namespace {

struct NewsFollowerTest : testing::Test {
  NewsFollowerTest() { config.region = "eu"; }
  FleetAnnounceState state() const { return derive_announce_state(config, *follower.state(), "eu-1"); }
  void change(std::string kind, std::string body) {
    wire::ControlStreamEvent delta;
    delta.kind = std::move(kind);
    delta.body = std::move(body);
    follower.on_delta(delta);
  }
  static std::string verdict(const std::string& state) {
    return R"({"region":"us","state":")" + state + R"(","unreachable_from":[],"relapses":0,"votes":[]})";
  }
  int changes = 0;
  config::EdgeConfig config;
  FleetHealthTracker follower{[this] { ++changes; }};
};

TEST_F(NewsFollowerTest, FollowsDrainsAndVerdicts) {
  follower.on_snapshot(7,
                       {{"edges", R"([{"name":"eu-1","region":"eu","draining":true},
                                     {"name":"us-1","region":"us","addresses":["https://203.0.113.7"]}])"},
                        {"verdicts", "[" + verdict("dead") + "]"}},
                       false);
  EXPECT_TRUE(state().is_drained);
  EXPECT_EQ(state().dead, std::set<std::string>{"us"});
  EXPECT_EQ(state().probed["us"], std::vector<std::string>{"https://203.0.113.7"});
  change("edge", R"({"name":"eu-1","region":"eu","draining":false})");
  EXPECT_FALSE(state().is_drained);
  change("verdict", verdict("ill"));
  EXPECT_TRUE(state().dead.empty());
  EXPECT_EQ(changes, 3);
}

TEST_F(NewsFollowerTest, FollowsTheDrainOfItsRegion) {
  const auto drain = [](const std::string& region, const std::string& draining) {
    return R"({"region":")" + region + R"(","draining":)" + draining + R"(,"until_ms":1766000000000})";
  };
  change("region-drain", drain("us", "true"));
  EXPECT_FALSE(state().region_drains);
  change("region-drain", drain("eu", "true"));
  EXPECT_TRUE(state().region_drains);
  EXPECT_FALSE(state().is_drained);
  change("edge", R"({"name":"eu-1","region":"ap"})");
  EXPECT_FALSE(state().region_drains) << "the control plane knows the region better";
  follower.on_snapshot(7, {{"drains", "[" + drain("eu", "true") + "]"}}, false);
  EXPECT_TRUE(state().region_drains);
  change("region-drain", R"({"region":"eu","draining":"perhaps"})");
  EXPECT_TRUE(state().region_drains);
  change("region-drain", drain("eu", "false"));
  EXPECT_FALSE(state().region_drains);
}

TEST_F(NewsFollowerTest, RoutesFollowTheBetterAddress) {
  using enum config::RoutePreference;
  const SocketAddress own = *SocketAddress::from_ip("192.0.2.10", 0),
                      other = *SocketAddress::from_ip("192.0.2.20", 0);
  config.health.emplace();
  config.announce.emplace().addresses = {own};
  config.announce->networks = {*Cidr::parse("192.0.2.0/24")};
  config.listen.emplace_back().address = *SocketAddress::parse(":443");
  config.stands_in_for["us"] = {other};
  change("edge", R"({"name":"eu-1","region":"eu","addresses":["https://eu.test"]})");
  change("edge", R"({"name":"us-1","region":"us","addresses":["https://us.test"]})");
  const auto routes_after = [this](const std::string& region, bool fails) {
    wire::RegionHealthVerdict made{region, wire::RegionHealthState::kUp, {}, 0, {}};
    if (fails) made.faults = {{region + ".test", "", wire::AddressFaultState::kFailing}};
    change("verdict", wire::serialize(made));
    return compute_bgp_announcements(config, state()).all;
  };
  using Routes = std::vector<DesiredBgpAnnouncement>;
  EXPECT_EQ(routes_after("eu", true), (Routes{{own, kLow}}));
  EXPECT_EQ(routes_after("us", true), (Routes{{own, kNormal}}));
  EXPECT_EQ(routes_after("eu", false), (Routes{{own, kNormal}, {other, kNormal}}));
}

TEST_F(NewsFollowerTest, TellsOnlyWhatIsNew) {
  change("edge", "{");
  change("verdict", R"({"region":7})");
  change("purge", "{}");
  EXPECT_EQ(changes, 0);
  change("verdict", verdict("dead"));
  change("verdict", verdict("dead"));
  EXPECT_EQ(changes, 1);
  follower.on_snapshot(9, {}, true);
  EXPECT_TRUE(state().dead.empty());
}

}  // namespace
}  // namespace meridian::edge
