#include "config/derived/announced.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "config/schema/fleet_config.h"

namespace meridian::config {
namespace {

using testing::HasSubstr;

constexpr std::string_view kEdge = R"(listen: [ { address: ":80" } ]
sites: [ { hosts: ["*"], origins: [ { url: "http://10.0.0.5" } ] } ]
announce:
  addresses: [192.0.2.10, 198.51.100.1, "2001:db8::1"]
  networks: [192.0.0.0/16, 192.0.2.0/24]
  bgp:
    as: 64500
    routers: [ { addresses: [10.0.0.1, "fd00::1"], as: 64501 } ]
)";

Result<EdgeConfig> edge_with(std::string_view old, std::string_view fresh) {
  std::string text(kEdge);
  text.replace(text.find(old), old.size(), fresh);
  return parse_edge_config(text, "edge.yaml");
}
std::string edge_problem(std::string_view old, std::string_view fresh) {
  const auto config = edge_with(old, fresh);
  return config ? "" : config.error().context;
}
SocketAddress ip(std::string_view text) { return *SocketAddress::from_ip(text, 0); }

TEST(Announced, AnAddressIsAnnouncedAsItsNarrowestNetwork) {
  const auto config = edge_with("", "");
  ASSERT_TRUE(config) << config.error().context;
  const AnnounceConfig& announce = *config->announce;
  EXPECT_EQ(bgp_prefix_for_address(announce, ip("192.0.2.10")).to_string(), "192.0.2.0/24");
  EXPECT_EQ(bgp_prefix_for_address(announce, ip("192.0.3.1")).to_string(), "192.0.0.0/16");
  EXPECT_EQ(bgp_prefix_for_address(announce, ip("198.51.100.1")).to_string(), "198.51.100.1/32");
  EXPECT_EQ(bgp_prefix_for_address(announce, ip("2001:db8::1")).to_string(), "2001:db8::1/128");
  EXPECT_EQ(all_bgp_prefixes(announce).size(), 4U);
  EXPECT_LE(device_for_preference(announce, RoutePreference::kLow).size(), 15U);
}

TEST(Announced, AMistakeIsRefused) {
  EXPECT_THAT(edge_problem("addresses: [192", "device: \"meridian%d\"\n  addresses: [192"),
              HasSubstr("announce.device: found \"meridian%d\", allowed: at most 11 letters"));
  EXPECT_THAT(edge_problem("addresses: [192", "device: meridian-far\n  addresses: [192"),
              HasSubstr("announce.device"));
  EXPECT_THAT(edge_problem("[192.0.2.10,", "[127.0.0.1,"),
              HasSubstr("announce.addresses[0]: found \"127.0.0.1\""));
  EXPECT_THAT(edge_problem("[192.0.2.10,", "[198.51.100.1,"), HasSubstr("is already used"));
  EXPECT_THAT(edge_problem("192.0.0.0/16", "0.0.0.0/0"), HasSubstr("this is the whole Internet"));
  EXPECT_THAT(edge_problem(", \"fd00::1\"", ""), HasSubstr("no router has an IPv6 address"));
  EXPECT_THAT(edge_problem("    as: 64500\n", ""), HasSubstr("announce.bgp.as: found nothing"));
  EXPECT_THAT(edge_problem("as: 64500", "as: 0"), HasSubstr("between 1 and 4294967295"));
  EXPECT_THAT(edge_problem("as: 64500", "as: 64500\n    router_id: fd00::7"), HasSubstr("an IPv4 address"));
}

constexpr std::string_view kFleet = R"(health: {}
regions:
  - { name: eu, addresses: [192.0.2.10] }
  - { name: us, addresses: [198.51.100.1], stand_in: eu }
sites: [ { name: www, hosts: ["*"], origins: [ { url: "http://10.0.0.5" } ] } ]
)";

std::string fleet_problem(std::string_view old, std::string_view fresh) {
  std::string text(kFleet);
  text.replace(text.find(old), old.size(), fresh);
  const auto config = parse_fleet_config(text, "fleet.yaml");
  return config ? "" : config.error().context;
}

TEST(StandIn, OnlyItsRegionGetsTheAddresses) {
  const auto fleet = parse_fleet_config(kFleet, "fleet.yaml");
  ASSERT_TRUE(fleet) << fleet.error().context;
  for (const std::string region : {"eu", "us", "ap"}) {
    EdgeConfig edge;
    edge.region = region;
    merge_fleet_config(edge, *fleet, "edge-1", {});
    EXPECT_EQ(edge.stands_in_for.size(), region == "eu" ? 1U : 0U);
    // Observers must not ask where another region may answer.
    EXPECT_TRUE(edge.region_addresses.contains("eu"));
    EXPECT_FALSE(edge.region_addresses.contains("us"));
  }
}

TEST(StandIn, TheControlPlaneMayAddHealth) { EXPECT_EQ(fleet_problem("health: {}", ""), ""); }

TEST(StandIn, AMistakeIsRefused) {
  EXPECT_THAT(fleet_problem("stand_in: eu", "stand_in: ue"),
              HasSubstr("regions[1].stand_in: found \"ue\", allowed: the name of another region"));
  EXPECT_THAT(fleet_problem("stand_in: eu", "stand_in: us"), HasSubstr("the name of another region"));
  EXPECT_THAT(fleet_problem("addresses: [198.51.100.1], ", ""), HasSubstr("needs `addresses`"));
}

}  // namespace
}  // namespace meridian::config
