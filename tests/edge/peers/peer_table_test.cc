#include "edge/peers/peer_table.h"

#include <gtest/gtest.h>

namespace meridian::edge {
namespace {

constexpr std::string_view kSites = R"(listen: [ { address: 127.0.0.1:80 } ]
sites:
  - hosts: ["a.test"]
    shield: us-east
    origins: [ { url: "http://127.0.0.9" } ]
  - hosts: ["b.test"]
    shield: eu-west
    origins: [ { url: "http://127.0.0.9" } ]
  - hosts: ["*"]
    origins: [ { url: "http://127.0.0.9" } ]
region: eu-west
regions:
  - name: us-east
    edges: [ { name: edge-7, address: "127.0.2.1:80" }, { name: edge-8, address: "127.0.2.2:80" } ]
  - name: eu-west
    edges: [ { name: edge-1, address: "127.0.1.1:80" } ]
)";

config::EdgeConfig config_with(std::string_view peers) {
  auto config = config::parse_edge_config(std::string(kSites).append(peers), "edge.yaml");
  EXPECT_TRUE(config) << (config ? "" : config.error().context);
  return *config;
}
constexpr std::string_view kPeers = R"(peers:
  self: edge-1
  members: [ { name: edge-1, address: "127.0.1.1:80" }, { name: edge-2, address: "127.0.1.2:80" } ]
)";

std::shared_ptr<const PeerTable> made(const config::EdgeConfig& config, const PeerTable* previous = nullptr) {
  auto table = PeerTable::create(config, previous);
  EXPECT_TRUE(table);
  return *table;
}

TEST(PeerTable, WithoutOtherEdgesThereIsNone) {
  auto config = config::parse_edge_config(
      "listen: [ { address: 127.0.0.1:80 } ]\nsites: [ { hosts: [\"*\"], origins: [ { "
      "url: \"http://127.0.0.9\" } ] } ]\n",
      "edge.yaml");
  ASSERT_TRUE(config);
  EXPECT_EQ(made(*config), nullptr);
}

TEST(PeerTable, KnowsItselfAndTheOthers) {
  const config::EdgeConfig config = config_with(kPeers);
  const auto table = made(config);
  ASSERT_NE(table, nullptr);
  EXPECT_EQ(table->self_name(), "edge-1");
  EXPECT_EQ(table->edges().size(), 3U) << "edge-2, edge-7, edge-8";
  ASSERT_NE(table->own_region_ring(), nullptr);
  EXPECT_EQ(table->own_region_ring()->self, 0);
  EXPECT_EQ(table->own_region_ring()->edges, (std::vector<std::uint16_t>{RegionRing::kSelf, 0}));
  ASSERT_NE(table->shield_ring(config.sites[0]), nullptr);
  EXPECT_EQ(table->shield_ring(config.sites[0])->edges, (std::vector<std::uint16_t>{1, 2}));
  EXPECT_EQ(table->shield_ring(config.sites[1]), nullptr) << "this region is the shield";
  EXPECT_EQ(table->shield_ring(config.sites[2]), nullptr) << "it has none";
}

TEST(PeerTable, ConnectsFromItsOwnAddress) {
  const auto table = made(config_with(kPeers));
  EXPECT_EQ(table->edges()[0].group->options().source.ip(), "127.0.1.1");
}

TEST(PeerTable, KnowsWhatTheCertificateOfAnotherEdgeHasToSay) {
  const auto table = PeerTable::create(config_with(kPeers), nullptr, *PeerCredentials::create());
  ASSERT_TRUE(table);
  EXPECT_EQ((*table)->edges()[0].group->options().tls_server_name, "edge-2.edge.meridian.invalid");
}

TEST(PeerTable, AReloadKeepsWhatIsKnownOfEdgesThatDidNotChange) {
  const auto before = made(config_with(kPeers));
  const auto same = made(config_with(kPeers), before.get());
  EXPECT_EQ(same->edges()[0].group, before->edges()[0].group);
  EXPECT_EQ(&same->peer_request_counts(), &before->peer_request_counts());
  const auto slower = made(config_with(std::string(kPeers) + "  first_byte_timeout: 3s\n"), before.get());
  EXPECT_NE(slower->edges()[0].group, before->edges()[0].group);
  EXPECT_EQ(slower->edges()[0].latency, before->edges()[0].latency);
}

TEST(PeerTable, AnEdgeWhoseBreakerIsOpenIsNotUsable) {
  const auto table = made(config_with(std::string(kPeers) + "  breaker_failures: 1\n  breaker_span: 0s\n"));
  EXPECT_TRUE(table->edge_status(0, 1000).usable);
  table->edges()[0].group->record_outcome(0, CircuitBreaker::Admission::kNormal,
                                          upstream::AttemptOutcome::kFailed, 0, 1000);
  EXPECT_FALSE(table->edge_status(0, 1001).usable);
}

// The edges of a region that the fleet finds dead still ask each other, and other regions before the origin.
TEST(PeerTable, ADeadRegionGoesOnAsOne) {
  config::EdgeConfig config = config_with(kPeers);
  config.health.emplace();
  ManualClock clock;
  RegionOutageTracker lost(clock);
  const auto table = *PeerTable::create(config, nullptr, nullptr, &lost);
  const auto own_share = [&](bool may_refill) {
    PeerRouteQuery question;
    table->add_shield_to_route_query(nullptr, may_refill, clock.mono_ms(), question);
    return question.own_share;
  };
  EXPECT_EQ(own_share(true), 1);
  wire::RegionHealthVerdict verdict;
  verdict.state = wire::RegionHealthState::kDead;
  for (const char* const region : {"eu-west", "us-east"}) {
    verdict.region = region;
    wire::ControlStreamEvent event;
    event.kind = "verdict", event.body = wire::serialize(verdict);
    lost.on_delta(event);
  }
  EXPECT_TRUE(table->edge_status(0, 1000).usable) << "edge-2 of this region";
  EXPECT_FALSE(table->edge_status(1, 1000).usable) << "edge-7 of another one";
  EXPECT_EQ(own_share(true), 0);
  EXPECT_EQ(own_share(false), 1);
}

TEST(PeerTable, AnEdgeThatDrainsOwnsNothingAndCanBeAsked) {
  config::EdgeConfig config = config_with(kPeers);
  config::PeerConfig leaving = config.peers->members[1];
  leaving.name = "edge-3", leaving.address = *SocketAddress::parse("127.0.1.3:80"),
  leaving.until_ms = 1'000'000;
  config.peers->draining_peers.push_back(leaving);
  const auto table = made(config);
  const auto number = table->find_edge("eu-west", "edge-3");
  ASSERT_TRUE(number);
  EXPECT_TRUE(table->edge_status(*number, 1000).usable);
  for (std::uint64_t hash = 0; hash < 100; ++hash)
    EXPECT_NE(table->own_region_ring()->edges[table->own_region_ring()->ring.owner(hash, 1'000'001)],
              *number);
  EXPECT_EQ(table->draining_edges(1'000'001), std::vector<std::string>{"edge-3"});
  EXPECT_TRUE(table->draining_edges(100'000'000).empty()) << "it has had time enough";
}

TEST(PeerTable, HedgesAfterWhatIsUsual) {
  const auto table = made(config_with(std::string(kPeers) + "  hedge_least: 30ms\n"));
  EXPECT_FALSE(table->hedge_delay_ms(0)) << "nothing is known yet";
  for (int i = 0; i < 100; ++i) table->edges()[0].latency->add(1000);
  EXPECT_EQ(table->hedge_delay_ms(0), 30);
  for (int i = 0; i < 100; ++i) table->edges()[0].latency->add(100'000);
  EXPECT_GE(table->hedge_delay_ms(0), 100);
  const auto never = made(config_with(std::string(kPeers) + "  hedge_percentile: 0\n"), table.get());
  EXPECT_FALSE(never->hedge_delay_ms(0));
}

}  // namespace
}  // namespace meridian::edge
