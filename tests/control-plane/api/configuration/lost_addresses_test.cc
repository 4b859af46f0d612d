#include "control-plane/api/configuration/lost_addresses.h"

#include <gmock/gmock.h>

namespace meridian::control {
namespace {

config::FleetConfig fleet_of_one_region(const std::string& name, const std::string& ip) {
  config::FleetConfig fleet;
  fleet.steering.emplace();
  config::FleetRegionConfig& region = fleet.regions.emplace_back();
  region.name = name;
  region.addresses = {SocketAddress::from_ip(ip, 0).value()};
  return fleet;
}

TEST(LostAddresses, AChangeThatLeavesNoRegionWithAnEdgeIsWarnedOf) {
  Membership::Edges edges;
  const config::FleetConfig before = fleet_of_one_region("eu", "192.0.2.1");
  const auto warnings = [&](const std::string& name, const std::string& ip) {
    return lost_address_warnings(before, fleet_of_one_region(name, ip), edges);
  };
  EXPECT_THAT(warnings("ap", "203.0.113.1"), testing::IsEmpty()) << "the fleet has no edge yet";
  edges["a"].region = "eu";
  edges["a"].addresses = {"http://192.0.2.1:80"};
  EXPECT_THAT(warnings("europe", "192.0.2.1"), testing::IsEmpty());
  EXPECT_THAT(warnings("ap", "203.0.113.1"), testing::ElementsAre(testing::HasSubstr("remaining regions")));
}

TEST(LostAddresses, AnAddressThatLeavesItsDrainBehindIsWarnedOf) {
  SteeringState::Drains drains;
  const auto warnings = [&](const std::string& name, const std::string& ip) {
    return lost_drain_warnings(fleet_of_one_region("us", "192.0.2.1"), fleet_of_one_region(name, ip), drains);
  };
  EXPECT_THAT(warnings("na", "192.0.2.1"), testing::IsEmpty());
  drains["us"];
  EXPECT_THAT(warnings("us", "192.0.2.1"), testing::IsEmpty());
  EXPECT_THAT(warnings("na", "192.0.2.2"), testing::IsEmpty());
  EXPECT_THAT(warnings("na", "192.0.2.1"),
              testing::ElementsAre(testing::HasSubstr("drained region us to na")));
}

TEST(LostAddresses, OnlyARiseOfTheTtlBeyondTheWaitOfAStoppingEdgeIsWarnedOf) {
  const auto fleet = [](unsigned ttl_s) {
    config::FleetConfig made;
    made.health.emplace();
    made.steering.emplace().ttl_s = ttl_s;
    return made;
  };
  EXPECT_THAT(long_ttl_warnings({}, fleet(30)), testing::IsEmpty());
  EXPECT_THAT(long_ttl_warnings(fleet(90), fleet(90)), testing::IsEmpty());
  EXPECT_THAT(long_ttl_warnings(fleet(30), fleet(90)),
              testing::ElementsAre(testing::HasSubstr("to 90s or more")));
}

TEST(LostAddresses, OnlyANameServerAddressThatLeavesTheListIsWarnedOf) {
  const auto fleet = [](const std::string& name, const std::string& ip) {
    config::FleetConfig made;
    config::NameServerConfig& server = made.steering.emplace().name_servers.emplace_back();
    server.name = name;
    server.addresses = {SocketAddress::from_ip(ip, 0).value()};
    return made;
  };
  const config::FleetConfig before = fleet("ns1.test", "192.0.2.1");
  EXPECT_THAT(lost_name_server_warnings(before, fleet("a.test", "192.0.2.1")), testing::IsEmpty());
  EXPECT_THAT(lost_name_server_warnings(before, fleet("ns1.test", "192.0.2.2")),
              testing::ElementsAre(testing::HasSubstr("ns1.test at 192.0.2.1")));
}

}  // namespace
}  // namespace meridian::control
