#include "edge/health/health_status.h"

#include <gtest/gtest.h>

#include "lib/wire/stopped_edge_label.h"

namespace meridian::edge {
namespace {

struct HealthStatusTest : testing::Test {
  HealthStatusTest() {
    edge.name = "eu-1";
    edge.region = "eu";
    edge.health.emplace();
    edge.sites.emplace_back().name = "shop";
    edge.sites.emplace_back().name = "blog";
    edge.fleet_regions = {{"eu", geo::Country::parse("DE")}, {"us", geo::Country::parse("US")}};
    edge.region_addresses["eu"] = {*SocketAddress::from_ip("192.0.2.1", 0)};
    edge.region_host_names["eu"] = {"lb.test"};
  }
  void change(std::string_view kind, std::string body) {
    wire::ControlStreamEvent delta;
    delta.kind = kind;
    delta.body = std::move(body);
    fleet.on_delta(delta);
  }
  void set_verdict(std::string region, wire::RegionHealthState state,
                   std::vector<wire::AddressFault> faults = {}) {
    wire::RegionHealthVerdict verdict;
    verdict.region = std::move(region);
    verdict.state = state;
    verdict.faults = std::move(faults);
    change("verdict", wire::serialize(verdict));
  }
  HealthStatus status(const HealthStatusQuery& query = {}) const {
    return health_status(edge, *fleet.state(), query);
  }
  const config::SiteConfig* shop() const { return &edge.sites.front(); }

  config::EdgeConfig edge;
  FleetHealthTracker fleet;
};

TEST_F(HealthStatusTest, OnlyClientsOfAFailingAddressAndSiteHaveFailedOver) {
  using enum wire::RegionHealthState;
  set_verdict("eu", kIll);
  EXPECT_FALSE(has_failed_over(edge, *fleet.state(), "192.0.2.1", shop())) << "they move in steps";
  set_verdict("eu", kUp, {{"192.0.2.1", "shop", wire::AddressFaultState::kFailing, "status 500"}});
  EXPECT_TRUE(has_failed_over(edge, *fleet.state(), "192.0.2.1", shop()));
  EXPECT_FALSE(has_failed_over(edge, *fleet.state(), "192.0.2.1", nullptr));
  EXPECT_FALSE(has_failed_over(edge, *fleet.state(), "10.0.0.1", shop()));
  set_verdict("eu", kDead);
  EXPECT_TRUE(has_failed_over(edge, *fleet.state(), "10.0.0.1", nullptr));
  set_verdict("us", kDead);
  EXPECT_FALSE(has_failed_over(edge, *fleet.state(), "10.0.0.1", nullptr)) << "no region is better";
}

TEST_F(HealthStatusTest, TheEdgesOwnVerdictsReplaceTheLeadersButNoDrain) {
  set_verdict("us", wire::RegionHealthState::kDead);
  fleet.replace_verdicts({{{"eu", wire::RegionHealthState::kDead, {}, 0, {}}}});
  EXPECT_EQ(status(), HealthStatus::kRegionDead);
  EXPECT_EQ(status({.is_edge_only = true}), HealthStatus::kServing);
  change("region-drain", R"({"region":"us","draining":true})");
  EXPECT_EQ(status(), HealthStatus::kLastResort);
  fleet.replace_verdicts(std::nullopt);
  EXPECT_EQ(status(), HealthStatus::kServing);
}

TEST_F(HealthStatusTest, AddressFailsIfEverySiteFailsThere) {
  const auto fault = [](const char* address, const char* site) {
    return wire::AddressFault{address, site, wire::AddressFaultState::kFailing};
  };
  const HealthStatusQuery query{.checked_addresses = {"192.0.2.1"}};
  set_verdict("eu", wire::RegionHealthState::kUp, {fault("192.0.2.1", "shop"), fault("lb.test", "blog")});
  EXPECT_EQ(status(query), HealthStatus::kServing);
  set_verdict("eu", wire::RegionHealthState::kUp, {fault("192.0.2.1", "shop"), fault("192.0.2.1", "blog")});
  EXPECT_EQ(status(query), HealthStatus::kSiteFailing);
  EXPECT_TRUE(has_failed_over(edge, *fleet.state(), "192.0.2.1", nullptr));
  EXPECT_EQ(status(), HealthStatus::kServing) << "the region has another address";
}

TEST_F(HealthStatusTest, TheLastRunningEdgeBehindABalancerLeavesByDnsAndPassesTheCheckMeanwhile) {
  const auto set_edge = [&](const std::string& name, const std::string& labels) {
    change("edge", R"({"name":")" + name + R"(","region":")" + name.substr(0, 2) +
                       R"(","serials":["1"],"labels":{)" + labels + "}}");
  };
  for (const char* const name : {"eu-1", "eu-2", "us-1"}) set_edge(name, "");
  set_verdict("eu", wire::RegionHealthState::kUp);
  const HealthStatusQuery of_balancer{.is_edge_only = true, .is_stopping = true};
  EXPECT_EQ(status(of_balancer), HealthStatus::kEdgeDraining);
  EXPECT_FALSE(can_withdraw_from_dns(edge, *fleet.state()));
  set_edge("eu-2", "\"" + std::string(wire::kStoppedEdgeLabel) + R"(":"1")");
  EXPECT_EQ(status(of_balancer), HealthStatus::kServing);
  EXPECT_EQ(status({.is_stopping = true}), HealthStatus::kEdgeDraining);
  EXPECT_TRUE(can_withdraw_from_dns(edge, *fleet.state()));
}

TEST_F(HealthStatusTest, EdgeWithdrawsOnlyAnUnsharedAddressAndOnlyIfAnotherEdgeExists) {
  FleetState state;
  const auto add_edge = [&](const std::string& name, const std::string& host) {
    state.edges.push_back({name, name.substr(0, 2), {"http://" + host}, "", {}, 1, false, true});
    state.regions[name.substr(0, 2)].edge_hosts.push_back(host);
  };
  add_edge("eu-1", "10.0.0.1");
  EXPECT_FALSE(can_withdraw_from_dns(edge, state));
  add_edge("us-1", "10.0.1.1");
  EXPECT_TRUE(can_withdraw_from_dns(edge, state));
  state.regions["us"].verdict.state = wire::RegionHealthState::kDead;
  EXPECT_TRUE(can_withdraw_from_dns(edge, state)) << "that edge may have just restarted";
  add_edge("eu-2", "10.0.0.2");
  EXPECT_FALSE(can_withdraw_from_dns(edge, state)) << "both are behind the region's address";
  state.edges[0].addresses = {"http://192.0.2.1"};
  EXPECT_TRUE(can_withdraw_from_dns(edge, state));
  add_edge("eu-3", "192.0.2.1");
  EXPECT_FALSE(can_withdraw_from_dns(edge, state));
}

TEST_F(HealthStatusTest, VerdictFailsTheCheckUnlessHealthIsOff) {
  EXPECT_EQ(status(), HealthStatus::kServing);
  set_verdict("eu", wire::RegionHealthState::kIll);
  EXPECT_EQ(status(), HealthStatus::kRegionIll);
  set_verdict("eu", wire::RegionHealthState::kDead);
  EXPECT_EQ(status(), HealthStatus::kRegionDead);
  EXPECT_EQ(status({.is_edge_only = true}), HealthStatus::kServing);
  edge.health.reset();
  EXPECT_EQ(status(), HealthStatus::kServing);
}

TEST_F(HealthStatusTest, FailsOpenIfNoAllowedRegionIsHealthy) {
  set_verdict("eu", wire::RegionHealthState::kIll);
  edge.sites.front().serve_from.emplace().countries = {geo::Country::parse("DE")};
  EXPECT_EQ(status({.site = shop()}), HealthStatus::kLastResort);
  EXPECT_EQ(status(), HealthStatus::kRegionIll);
  change("region-drain", R"({"region":"us","draining":true})");
  EXPECT_EQ(status(), HealthStatus::kLastResort);
}

TEST_F(HealthStatusTest, DrainsFailTheCheck) {
  EXPECT_EQ(status({.is_stopping = true}), HealthStatus::kEdgeDraining);
  change("region-drain", R"({"region":"eu","draining":true})");
  EXPECT_EQ(status(), HealthStatus::kRegionDrained);
  change("edge", R"({"name":"eu-1","region":"eu","draining":true})");
  EXPECT_EQ(status({.is_edge_only = true}), HealthStatus::kEdgeDraining);
}

TEST_F(HealthStatusTest, FaultCountsForItsSiteAndAddressOnly) {
  const wire::AddressFault at_ip{"192.0.2.1", "shop", wire::AddressFaultState::kFailing};
  set_verdict("eu", wire::RegionHealthState::kUp, {at_ip});
  EXPECT_EQ(status({.site = shop(), .checked_addresses = {"shop.test", "192.0.2.1"}}),
            HealthStatus::kSiteFailing);
  EXPECT_EQ(status({.checked_addresses = {"192.0.2.1"}}), HealthStatus::kServing);
  EXPECT_EQ(status({.site = shop(), .checked_addresses = {"lb.test"}}), HealthStatus::kServing);
  EXPECT_EQ(status({.site = shop(), .checked_addresses = {"10.0.0.1"}}), HealthStatus::kServing);
  set_verdict("eu", wire::RegionHealthState::kUp, {{"lb.test", "", wire::AddressFaultState::kDead}, at_ip});
  EXPECT_EQ(status({.site = shop(), .checked_addresses = {"10.0.0.1"}}), HealthStatus::kSiteFailing);
  EXPECT_EQ(status({.checked_addresses = {"lb.test"}}), HealthStatus::kAddressFailing);
}

TEST_F(HealthStatusTest, DefectOfAllAddressesHidesNoDrainAndNoWorseDefect) {
  constexpr wire::AddressFaultState kFailing = wire::AddressFaultState::kFailing;
  edge.region_host_names["us"] = {"us.test"};
  set_verdict("us", wire::RegionHealthState::kUp, {{"us.test", "", kFailing}});
  set_verdict("eu", wire::RegionHealthState::kDead);
  EXPECT_EQ(status(), HealthStatus::kRegionDead);
  set_verdict("eu", wire::RegionHealthState::kUp, {{"192.0.2.1", "", kFailing}, {"lb.test", "", kFailing}});
  EXPECT_EQ(status(), HealthStatus::kLastResort);
  change("region-drain", R"({"region":"eu","draining":true})");
  EXPECT_EQ(status(), HealthStatus::kRegionDrained);
}

TEST(HostOfUrl, StripsSchemePortAndBrackets) {
  EXPECT_EQ(host_of_url("https://[2001:db8::1]:8443/"), "2001:db8::1");
  EXPECT_EQ(host_of_url("lb.test:80"), "lb.test");
  EXPECT_EQ(host_of_url("["), "");
}

}  // namespace
}  // namespace meridian::edge
