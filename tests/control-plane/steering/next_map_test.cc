#include "control-plane/steering/next_map.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <ranges>

#include "tests/control-plane/steering/checkers.h"
#include "tests/control-plane/steering/fleets.h"

namespace meridian::control::steering {
namespace {

using testing::AllOf;
using testing::Each;
using testing::HasSubstr;

// "br 30, ie 70" for the clients of an area.
std::string served_by(const SteeringMap& map, std::string_view name, const RegionConstraint& fence = {}) {
  std::map<std::string, unsigned> sums;
  for (const RegionTrafficShare& share : map.region_shares(map.find_site_class(fence).value(), area(name)))
    sums[map.regions()[share.region].name] += share.parts;
  std::string text;
  for (const auto& [region, parts] : sums)
    text.append(text.empty() ? "" : ", ").append(region).append(" ").append(std::to_string(parts));
  return text;
}

// Ireland, Singapore and Brazil, for whole areas at once.
SteeringSnapshot three_regions() {
  SteeringSnapshot fleet;
  fleet.now_ms = 1'000'000'000;
  fleet.regions = {region_near("ie", "IE"), region_near("sg", "SG"), region_near("br", "UY")};
  fleet.classes.push_back({{}, demand_of_people(1000)});
  return fleet;
}

SteeringMap after_ttls(SteeringMap map, SteeringSnapshot& fleet, int count) {
  for (int i = 0; i < count; ++i) {
    fleet.now_ms += fleet.ttl_ms;
    map = compute_next_steering_map(map, fleet);
  }
  return map;
}

TEST(Next, ClientsUseServingRegionsThenWithheldOnesAndOnlyThenDrainedOnes) {
  for (unsigned seed = 0; seed < 40; ++seed) {
    Dice dice(seed);
    SteeringSnapshot fleet = three_regions();
    SteeringMap map = compute_next_steering_map({}, fleet);
    for (int change = 0; change < 3; ++change) {
      std::map<std::string, std::size_t> ranks;
      for (Region& region : fleet.regions) {
        const std::size_t rank = ranks[region.name] = dice.below(4);
        region.draining = rank > 0;
        region.is_withheld = rank == 1;
        region.health = rank == 3 ? RegionHealthState::kDead : RegionHealthState::kUp;
      }
      map = after_ttls(map, fleet, 6);
      const std::size_t best = std::ranges::min(ranks | std::views::values);
      for (const char* const name : {"MA", "KH", "AR-buenos-aires"}) {
        for (const RegionTrafficShare& share : map.region_shares(0, area(name)))
          EXPECT_EQ(ranks[map.regions()[share.region].name], best) << seed << " " << name;
      }
    }
  }
}

TEST(Next, ServesEachAreaFromTheNearestRegion) {
  const SteeringMap map = compute_next_steering_map(SteeringMap(), three_regions());
  EXPECT_EQ(served_by(map, "MA"), "ie 100");
  EXPECT_EQ(served_by(map, "KH"), "sg 100");
  EXPECT_EQ(served_by(map, "AR-buenos-aires"), "br 100");
}

TEST(Next, TakesMeasuredLatencyForDistance) {
  SteeringSnapshot fleet = three_regions();
  fleet.latencies = {{"br", area("MA"), 3}};
  EXPECT_EQ(served_by(compute_next_steering_map(SteeringMap(), fleet), "MA"), "br 100");
}

TEST(Next, LetsARegionServeAreasFirst) {
  SteeringSnapshot fleet = three_regions();
  fleet.regions[1].preferred_for_areas = {area("MA")};
  EXPECT_EQ(served_by(compute_next_steering_map(SteeringMap(), fleet), "MA"), "sg 100");
  EXPECT_EQ(served_by(compute_next_steering_map(SteeringMap(), fleet), "BE"), "ie 100");
}

TEST(Next, SendsTheExcessToTheNextRegion) {
  SteeringSnapshot fleet = three_regions();
  fleet.classes.front().demand.assign(geo::all_areas().size(), 0);
  fleet.classes.front().demand[area("MA")] = 100;
  fleet.regions[0].capacity = 70;
  EXPECT_EQ(served_by(compute_next_steering_map(SteeringMap(), fleet), "MA"), "br 30, ie 70");
}

TEST(Next, ARegionsWeightIsItsPartOfNearClients) {
  SteeringSnapshot fleet = three_regions();
  fleet.regions[0].weight = 40;
  EXPECT_EQ(served_by(compute_next_steering_map(SteeringMap(), fleet), "MA"), "br 60, ie 40");
}

TEST(Next, KeepsSitesWithinTheirFence) {
  SteeringSnapshot fleet = three_regions();
  const RegionConstraint asia{{}, {geo::Country::parse("SG")}};
  fleet.classes.push_back({asia, {}});
  fleet.regions[1].health = RegionHealthState::kIll;
  const SteeringMap map = compute_next_steering_map(SteeringMap(), fleet);
  EXPECT_EQ(served_by(map, "MA", asia), "sg 100");
  EXPECT_EQ(served_by(map, "MA"), "ie 100");
  // Dead or not, nobody else may serve it.
  fleet.regions[1].health = RegionHealthState::kDead;
  EXPECT_EQ(served_by(compute_next_steering_map(map, fleet), "MA", asia), "sg 100");
}

TEST(Next, ADeadRegionLeavesAtOnceAndComesBackByARamp) {
  SteeringSnapshot fleet = three_regions();
  SteeringMap map = compute_next_steering_map(SteeringMap(), fleet);
  fleet.regions[0].health = RegionHealthState::kDead;
  fleet.now_ms += 10;
  map = compute_next_steering_map(map, fleet);
  EXPECT_EQ(served_by(map, "MA"), "br 100");
  fleet.regions[0].health = RegionHealthState::kUp;
  map = after_ttls(compute_next_steering_map(map, fleet), fleet, 1);
  EXPECT_EQ(served_by(map, "MA"), "br 90, ie 10");
  map = after_ttls(map, fleet, 4);
  EXPECT_EQ(served_by(map, "MA"), "br 50, ie 50");
  map = after_ttls(map, fleet, 5);
  EXPECT_EQ(served_by(map, "MA"), "ie 100");
}

TEST(Next, SlowStartKeepsNoClientAtADrainedRegion) {
  // The drain begins before the outage, or at any step of the ramp.
  for (int drained_at = -1; drained_at < 6; ++drained_at) {
    SteeringSnapshot fleet = three_regions();
    SteeringMap map = compute_next_steering_map(SteeringMap(), fleet);
    fleet.regions[1].health = fleet.regions[0].health = RegionHealthState::kDead;
    fleet.regions[2].draining = drained_at < 0;
    map = after_ttls(map, fleet, 1);
    ASSERT_EQ(served_by(map, "MA"), "br 100");
    fleet.regions[0].health = RegionHealthState::kUp;
    map = after_ttls(map, fleet, drained_at);
    fleet.regions[2].draining = true;
    map = after_ttls(map, fleet, drained_at < 0 ? 1 : 4);
    EXPECT_EQ(served_by(map, "MA") + "; " + served_by(map, "UY"), "ie 100; ie 100") << drained_at;
  }
}

TEST(Next, ARegionComesBackLaterAfterEachRelapse) {
  SteeringSnapshot fleet = three_regions();
  SteeringMap map = compute_next_steering_map(SteeringMap(), fleet);
  std::vector<int> waits;
  for (std::uint64_t relapses = 0; relapses < 7; ++relapses) {
    fleet.regions[0].relapses = relapses;
    fleet.regions[0].health = RegionHealthState::kDead;
    map = compute_next_steering_map(map, fleet);
    fleet.regions[0].health = RegionHealthState::kUp;
    map = compute_next_steering_map(map, fleet);
    int ttls = 0;
    for (; served_by(map, "MA") == "br 100"; ++ttls) map = after_ttls(map, fleet, 1);
    waits.push_back(ttls);
  }
  EXPECT_THAT(waits, testing::ElementsAre(1, 2, 4, 8, 16, 16, 16));
}

TEST(Next, AFlappingRegionChangesTheMapOnce) {
  SteeringSnapshot fleet = three_regions();
  SteeringMap map = compute_next_steering_map(SteeringMap(), fleet);
  int changes = 0;
  for (int i = 0; i < 60; ++i, fleet.now_ms += 5000) {
    fleet.regions[0].health = i % 2 == 0 ? RegionHealthState::kDead : RegionHealthState::kUp;
    SteeringMap after = compute_next_steering_map(map, fleet);
    changes += after.has_same_routing(map) ? 0 : 1;
    map = std::move(after);
  }
  EXPECT_EQ(changes, 1);
}

TEST(Next, AnIllRegionLeavesAsFarAsOthersHaveRoom) {
  SteeringSnapshot fleet = three_regions();
  fleet.classes.front().demand.assign(geo::all_areas().size(), 0);
  fleet.classes.front().demand[area("MA")] = 100;
  fleet.regions[1].capacity = fleet.regions[2].capacity = 30;
  SteeringMap map = compute_next_steering_map(SteeringMap(), fleet);
  fleet.regions[0].health = RegionHealthState::kIll;
  map = after_ttls(map, fleet, 1);
  EXPECT_EQ(served_by(map, "MA"), "br 25, ie 75");
  map = after_ttls(map, fleet, 10);
  EXPECT_EQ(served_by(map, "MA"), "br 30, ie 40, sg 30");
}

TEST(Next, ALastResortRegainsItsClientsAtOnce) {
  for (const bool is_last_resort : {false, true}) {
    SteeringSnapshot fleet = three_regions();
    fleet.regions[0].health = RegionHealthState::kDead;
    const SteeringMap without = after_ttls(SteeringMap(), fleet, 1);
    fleet.regions[0].health = RegionHealthState::kUp;
    fleet.regions[0].is_last_resort = is_last_resort;
    EXPECT_EQ(served_by(compute_next_steering_map(without, fleet), "MA"),
              is_last_resort ? "ie 100" : "br 100");
  }
}

// The oracle is the gradual drain, which must end with the same routing.
TEST(Next, AnImmediateDrainTakesOneStep) {
  for (unsigned states = 0; states < 64; ++states) {
    SteeringSnapshot fleet = three_regions();
    const SteeringMap before = compute_next_steering_map(SteeringMap(), fleet);
    fleet.regions[0].draining = true;
    for (std::size_t other = 1; other <= 2; ++other) {
      const unsigned state = states >> (3 * (other - 1));
      fleet.regions[other].draining = (state & 1) != 0;
      if ((state & 2) != 0) fleet.regions[other].health = RegionHealthState::kIll;
      if ((state & 4) != 0) fleet.regions[other].health = RegionHealthState::kDead;
    }
    SteeringSnapshot immediate = fleet;
    for (Region& region : immediate.regions) region.drains_at_once = region.draining;
    EXPECT_EQ(served_by(compute_next_steering_map(before, immediate), "MA"),
              served_by(after_ttls(before, fleet, 5), "MA"))
        << states;
  }
}

TEST(Next, AnImmediateDrainMovesOnlyWhatFits) {
  SteeringSnapshot fleet = three_regions();
  const SteeringMap map = compute_next_steering_map(SteeringMap(), fleet);
  fleet.regions[0].draining = fleet.regions[0].drains_at_once = true;
  fleet.regions[1].capacity = fleet.regions[2].capacity = 1;
  EXPECT_EQ(served_by(compute_next_steering_map(map, fleet), "MA"), "ie 100");
}

TEST(Next, ARegionThatSomePlacesCannotReachLeavesTheMapThere) {
  SteeringSnapshot fleet = three_regions();
  fleet.regions[0].draining = true;
  SteeringMap map = compute_next_steering_map(SteeringMap(), fleet);
  EXPECT_EQ(served_by(map, "MA"), "br 100");
  fleet.regions[2].unreachable_from = {"ie"};
  map = compute_next_steering_map(map, fleet);
  EXPECT_EQ(served_by(map, "MA"), "sg 100");
  EXPECT_EQ(served_by(map, "UY"), "br 100");
}

TEST(Next, WhenNoneIsWellAllServe) {
  for (const RegionHealthState health : {RegionHealthState::kIll, RegionHealthState::kDead}) {
    SteeringSnapshot fleet = three_regions();
    const SteeringMap before = compute_next_steering_map(SteeringMap(), fleet);
    for (Region& region : fleet.regions) region.health = health;
    EXPECT_TRUE(after_ttls(before, fleet, 5).has_same_routing(before));
    EXPECT_TRUE(compute_next_steering_map(SteeringMap(), fleet).has_same_routing(before));
  }
}

TEST(Next, WithoutRoomRegionsShareTheExcessByCapacity) {
  SteeringSnapshot fleet = three_regions();
  fleet.classes.front().demand = demand_of_people(1200);
  for (Region& region : fleet.regions) region.capacity = 200;
  EXPECT_THAT(loads(compute_next_steering_map(SteeringMap(), fleet), fleet),
              Each(AllOf(testing::Gt(390.0), testing::Lt(410.0))));
}

TEST(Next, GivesRoomFirstToSitesWithoutAnotherRegion) {
  SteeringSnapshot fleet = three_regions();
  const RegionConstraint fence{{"ie"}, {}};
  fleet.classes.push_back({fence, demand_of_people(500)});
  fleet.regions[0].capacity = 500;
  const SteeringMap map = compute_next_steering_map(SteeringMap(), fleet);
  EXPECT_EQ(served_by(map, "MA", fence), "ie 100");
  EXPECT_EQ(served_by(map, "MA"), "br 100");
  EXPECT_EQ(nobody_is_overloaded(map, fleet), "");
}

TEST(Next, UnknownClientsGoToTheLargestRegion) {
  SteeringSnapshot fleet = three_regions();
  for (Region& region : fleet.regions) region.capacity = 10'000;
  fleet.regions[1].capacity = 20'000;
  EXPECT_EQ(served_by(compute_next_steering_map(SteeringMap(), fleet), "ZZ"), "sg 100");
}

// The map of one who asks for it each second until it is settled.
SteeringMap followed(SteeringMap map, SteeringSnapshot& fleet) {
  constexpr int kMostSeconds = 1000;
  for (int i = 0; i < kMostSeconds; ++i) {
    fleet.now_ms += 1000;
    SteeringMap after = compute_next_steering_map(map, fleet);
    if (has_map_converged(map, after, fleet)) return after;
    map = std::move(after);
  }
  ADD_FAILURE() << "it does not settle";
  return map;
}

TEST(IsSettled, NotBeforeEverybodyHasMoved) {
  SteeringSnapshot fleet = three_regions();
  fleet.ttl_ms = 5000;
  SteeringMap map = followed(compute_next_steering_map(SteeringMap(), fleet), fleet);
  fleet.regions[0].weight = 0;
  map = followed(std::move(map), fleet);
  EXPECT_EQ(served_by(map, "MA"), "br 100");
  fleet.regions[0].weight = 100;
  map = followed(std::move(map), fleet);
  EXPECT_EQ(served_by(map, "MA"), "ie 100");
}

TEST(IsSettled, NotWhileARegionIsAwayOrReturns) {
  SteeringSnapshot fleet = three_regions();
  fleet.ttl_ms = 5000;
  SteeringMap map = compute_next_steering_map(SteeringMap(), fleet);
  fleet.regions[0].health = RegionHealthState::kDead;
  map = after_ttls(std::move(map), fleet, 5);
  EXPECT_FALSE(has_map_converged(map, compute_next_steering_map(map, fleet), fleet));
  fleet.regions[0].health = RegionHealthState::kUp;
  fleet.regions[0].relapses = 2;
  map = followed(std::move(map), fleet);
  EXPECT_EQ(served_by(map, "MA"), "ie 100");
}

TEST(WithoutDead, OnlyRemovesTheDead) {
  SteeringSnapshot fleet = three_regions();
  const SteeringMap before = compute_next_steering_map(SteeringMap(), fleet);
  fleet.regions[0].health = RegionHealthState::kDead;
  fleet.regions[1].health = RegionHealthState::kIll;
  fleet.now_ms += 10 * fleet.ttl_ms;
  const SteeringMap map = remove_dead_regions(before, fleet);
  EXPECT_EQ(served_by(map, "MA"), "br 100");
  EXPECT_EQ(served_by(map, "KH"), "sg 100");
  // Who was sent there by hand leaves it too.
  EXPECT_TRUE(map.regions()[map.find_region_index(fleet.regions[0].name).value()].is_excluded);
  EXPECT_FALSE(map.regions()[map.find_region_index(fleet.regions[1].name).value()].is_excluded)
      << "the leader decides";
}

TEST(CheckDrain, RefusesWithFiguresWhatOthersCannotCarry) {
  SteeringSnapshot fleet = three_regions();
  for (Region& region : fleet.regions) region.capacity = 700;
  const SteeringMap map = compute_next_steering_map(SteeringMap(), fleet);
  EXPECT_TRUE(check_drain_capacity(map, fleet, "br"));
  for (Region& region : fleet.regions) region.capacity = 480;
  const SteeringMap full = compute_next_steering_map(SteeringMap(), fleet);
  const auto refused = check_drain_capacity(full, fleet, "sg");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context,
              HasSubstr("sg serves 480 requests/s, and the other regions have room for 4"));
  EXPECT_THAT(check_drain_capacity(full, fleet, "sq").error().context, HasSubstr("no region 'sq'"));
}

TEST(CheckDrain, CountsTheCapacityOfRegionsThatHaveJustReturned) {
  SteeringSnapshot fleet = three_regions();
  fleet.regions[0].health = fleet.regions[1].health = RegionHealthState::kDead;
  const SteeringMap outage = compute_next_steering_map(SteeringMap(), fleet);
  fleet.regions[0].health = fleet.regions[1].health = RegionHealthState::kUp;
  EXPECT_TRUE(check_drain_capacity(compute_next_steering_map(outage, fleet), fleet, "br"));
}

TEST(CheckDrain, RefusesTheOnlyRegionOfASite) {
  SteeringSnapshot fleet = three_regions();
  fleet.classes.push_back({{{"br"}, {}}, {}});
  const auto refused = check_drain_capacity(compute_next_steering_map(SteeringMap(), fleet), fleet, "br");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, HasSubstr("no other region may serve"));
}

TEST(CheckDrain, RefusesTheLastRegionInWhichASiteWorks) {
  for (unsigned failing = 0; failing < 64; ++failing) {  // one bit for each of two addresses of each region
    SteeringSnapshot fleet = three_regions();
    fleet.classes[0].sites =
        std::make_shared<const std::vector<std::string>>(std::vector<std::string>{"api", "shop"});
    for (unsigned bit = 0; bit < 6; ++bit) {
      Region& region = fleet.regions[bit / 2];
      const std::string address = "192.0.2." + std::to_string(bit + 1);
      region.addresses.resize(2);
      region.addresses[bit % 2] = *SocketAddress::from_ip(address, 0);
      if ((failing >> bit & 1) != 0)
        region.faults.push_back({address, "shop", wire::AddressFaultState::kFailing});
    }
    const auto checked =
        check_drain_capacity(compute_next_steering_map(SteeringMap(), fleet), fleet, fleet.regions[0].name);
    ASSERT_EQ(!checked, failing >> 2 == 15 && failing != 63) << failing;
    if (!checked) {
      EXPECT_THAT(checked.error().context, HasSubstr("1 site would have no region: shop"));
    }
  }
}

}  // namespace
}  // namespace meridian::control::steering
