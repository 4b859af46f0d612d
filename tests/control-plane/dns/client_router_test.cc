#include "control-plane/dns/client_router.h"

#include <gtest/gtest.h>

#include <random>

#include "lib/steering/map.h"
#include "tests/control-plane/dns/clients.h"

namespace meridian::name_server {
namespace {

using steering::RegionTrafficShare;
using steering::SteeringMap;
using Placed = ClientPrefixTable::LookupResult;

geo::NetworkLocation placed(std::string_view network, std::string_view country,
                            std::string_view region = {}) {
  geo::GeoLocation place;
  place.country = geo::Country::parse(country);
  place.region = region;
  return {*Cidr::parse(network), place};
}

std::shared_ptr<const ClientAreaIndex> areas(const std::vector<geo::NetworkLocation>& networks) {
  return std::make_shared<const ClientAreaIndex>(geo::GeoLocator({geo::build_location_table(networks)}));
}

std::unique_ptr<ClientRouter> widened(const std::shared_ptr<const ClientAreaIndex>& areas,
                                      const SteeringMap& map, const std::vector<bool>& may_pin) {
  auto router = std::make_unique<ClientRouter>(areas, std::make_shared<const SteeringMap>(map), 0, may_pin);
  router->widen_ecs_scopes();
  return router;
}

// Of two regions, a and b: `france` is what French clients get, and all others get b.
SteeringMap map_with(std::vector<RegionTrafficShare> france, bool a_is_out = false) {
  std::vector<std::vector<RegionTrafficShare>> cells(geo::all_areas().size(), {{1, SteeringMap::kParts}});
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (geo::all_areas()[i].country == geo::Country::parse("FR")) cells[i] = france;
  }
  return SteeringMap({{.name = "a", .is_excluded = a_is_out}, {.name = "b"}}, {{}}, cells, 0);
}

constexpr std::uint16_t kA = kFirstRegion, kB = kFirstRegion + 1;

TEST(ClientRouter, FollowTheAreasOfNetworks) {
  const auto known = areas({placed("203.0.112.0/23", "FR"), placed("10.1.0.0/16", "FR"),
                            placed("2001:db8:5000::/36", "FR"), placed("198.51.100.7/32", "FR")});
  const auto router = widened(known, map_with({{0, SteeringMap::kParts}}), {true, true});
  EXPECT_EQ(router->find_answer_index(ip("203.0.113.9")), (Placed{kA, 23}));
  EXPECT_EQ(router->find_answer_index(ip("203.0.114.9")), (Placed{kB, 23}));
  EXPECT_EQ(router->find_answer_index(ip("2001:db8:5fff::1")), (Placed{kA, 36}));
  EXPECT_EQ(router->find_answer_index(ip("2001:db8:6000::1")).answer, kB);
  // Private networks are where their resolver is, unless somebody says where.
  EXPECT_EQ(router->find_answer_index(ip("10.1.2.3")), (Placed{kA, 16}));
  EXPECT_EQ(router->find_answer_index(ip("10.2.0.1")).answer, kUseResolverLocation);
  EXPECT_EQ(router->find_answer_index(ip("192.168.1.1")), (Placed{kUseResolverLocation, 16}));
  EXPECT_EQ(router->find_answer_index(ip("fd00::1")), (Placed{kUseResolverLocation, 7}));
  EXPECT_EQ(router->find_answer_index(ip("198.51.100.1")).answer, kB)
      << "one address is not all of its network";
}

TEST(ClientRouter, HaveNoScopeWhenAllAreAlike) {
  const auto known = areas({placed("203.0.112.0/23", "FR")});
  const auto router = widened(known, map_with({{1, SteeringMap::kParts}}), {true, true});
  EXPECT_EQ(router->find_answer_index(ip("203.0.113.9")), (Placed{kB, 0}));
  EXPECT_EQ(router->find_answer_index(ip("10.2.0.1")), (Placed{kB, 0}));
  EXPECT_EQ(router->merged_prefix_table()->network_count(), 2U);
}

TEST(ClientRouter, AnUnlocatedSubnetGetsTheResolversRegion) {
  const auto known = areas({placed("80.0.0.0/8", "FR"), placed("81.0.0.0/8", "DE")});
  const SteeringMap map = map_with({{0, SteeringMap::kParts}});
  const ClientRouter narrow(known, std::make_shared<const SteeringMap>(map), 0, {true, true});
  const auto wide = widened(known, map, {true, true});
  for (const ClientRouter* router : {&narrow, static_cast<const ClientRouter*>(wide.get())}) {
    // The scope excludes the German network, although the map sends unknown places to the same region.
    EXPECT_EQ(router->find_answer_index(ip("82.0.0.0"), ip("80.0.0.1")), (Placed{kA, 7}));
    EXPECT_EQ(router->find_answer_index(ip("81.0.0.0"), ip("80.0.0.1")), (Placed{kB, 8}));
    EXPECT_EQ(router->find_answer_index(ip("2001:db8::"), ip("80.0.0.1")).answer, kA) << "data for IPv4 only";
    EXPECT_EQ(router->find_answer_index(ip("82.0.0.0"), ip("83.0.0.1")).answer, kB);
    EXPECT_EQ(router->find_answer_index(ip("82.0.0.0"), ip("10.0.0.1")).answer, kB);
  }
}

TEST(ClientRouter, ADividedAreaIsDividedByWideNetworks) {
  const auto known = areas({placed("80.0.0.0/8", "FR"), placed("2a00::/12", "FR")});
  const SteeringMap map = map_with({{0, 50}, {1, 50}});
  const auto router = widened(known, map, {true, true});
  const geo::AreaId france = geo::nearest_area(geo::Country::parse("FR"), std::nullopt);
  int at_a = 0;
  for (int i = 0; i < 4096; ++i) {
    const std::string text =
        "80." + std::to_string(i / 16) + "." + std::to_string(i % 16 * 16 + i % 7) + ".1";
    const Placed found = router->find_answer_index(ip(text));
    ASSERT_EQ(found.answer,
              kFirstRegion +
                  map.region_for_client(0, france, steering::network_hash(*SocketAddress::from_ip(text, 0))));
    ASSERT_EQ(found.scope, 20);
    at_a += found.answer == kA ? 1 : 0;
  }
  EXPECT_NEAR(at_a, 2048, 200);
  EXPECT_LT(router->merged_prefix_table()->network_count(), 500U) << "a divided area is not expanded";
}

// A resolver reuses an answer for the whole scope, so every address in it must get that answer.
TEST(ClientRouter, AnswersHoldForTheirScopeBeforeAndAfterWidening) {
  std::mt19937 random(28);
  const auto address = [](std::uint64_t bits) {
    return "80." + std::to_string(bits >> 16U & 3U) + "." + std::to_string(bits >> 8U & 255U) + ".0";
  };
  std::vector<geo::NetworkLocation> networks;
  for (std::uint64_t at = 0; at < (1U << 18U); at += 1U << 13U) {
    const std::array<const char*, 3> countries = {"FR", "DE", "US"};
    const std::array<const char*, 5> pins = {"", "", "", "a", "gone"};
    networks.push_back(placed(address(at) + "/" + std::to_string(19 + random() % 5), countries[random() % 3],
                              pins[random() % 5]));
  }
  const auto known = areas(networks);
  const SteeringMap map = map_with({{0, 30}, {1, 70}});
  const ClientRouter narrow(known, std::make_shared<const SteeringMap>(map), 0, {true, true});
  const auto wide = widened(known, map, {true, true});
  for (std::uint64_t at = 0; at < (1U << 18U); at += 1U << 8U) {
    ASSERT_EQ(narrow.find_answer_index(ip(address(at))).answer,
              wide->find_answer_index(ip(address(at))).answer)
        << address(at);
    for (const ClientRouter* router : {&narrow, static_cast<const ClientRouter*>(wide.get())}) {
      const Placed found = router->find_answer_index(ip(address(at)));
      const std::uint64_t neighbour = at ^ (random() & (0xFFFF'FFFFU >> found.scope));
      ASSERT_EQ(router->find_answer_index(ip(address(neighbour))), found)
          << address(at) << " and " << address(neighbour);
    }
  }
}

TEST(ClientRouter, APlaceByHandNamesItsRegionWhileThatCanServe) {
  const auto known = areas({placed("203.0.112.0/23", "DE", "a"), placed("198.51.0.0/16", "FR", "gone")});
  const SteeringMap map = map_with({{1, SteeringMap::kParts}});
  EXPECT_EQ(widened(known, map, {true, true})->find_answer_index(ip("203.0.113.9")).answer, kA);
  EXPECT_EQ(widened(known, map, {true, true})->find_answer_index(ip("198.51.1.1")).answer, kB);
  EXPECT_EQ(widened(known, map, {false, true})->find_answer_index(ip("203.0.113.9")).answer, kB);
  const SteeringMap without_a = map_with({{1, SteeringMap::kParts}}, true);
  EXPECT_EQ(widened(known, without_a, {true, true})->find_answer_index(ip("203.0.113.9")).answer, kB);
}

}  // namespace
}  // namespace meridian::name_server
