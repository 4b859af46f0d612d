// Whole fleets in simulated time, from seeds. The bars are those of docs/concepts/health.md.
#include <gmock/gmock.h>

#include <set>

#include "lib/wire/json.h"
#include "tests/health/simulated/world.h"

namespace meridian::health {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using wire::RegionHealthState;
using Way = World::Way;

std::string region_of(const std::string& edge) { return edge.substr(0, edge.find('-')); }

std::vector<int> some_shape(sim::Dice& dice, int least_regions) {
  std::vector<int> shape(static_cast<std::size_t>(dice.between(least_regions, 8)));
  for (int& edges : shape) edges = static_cast<int>(dice.between(1, 3));
  return shape;
}

#define REPLAY "seed " << seed << "\n" << world.story()

TEST(Fleet, AKilledRegionIsDeadSoon) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    World world(seed, some_shape(dice, 2));
    world.pass(10'000 + dice.between(0, 1000));
    world.kill("r1");
    const std::int64_t most_ms = world.rules().interval_ms * 3 / 2 + 600;
    EXPECT_LE(world.until("r1", RegionHealthState::kDead, 60'000), most_ms) << REPLAY;
    world.pass(20'000);
    EXPECT_EQ(world.changes(), 1U) << REPLAY;
    world.revive("r1");
    EXPECT_LE(world.until("r1", RegionHealthState::kUp, 60'000), 10'000) << REPLAY;
    world.pass(20'000);
    EXPECT_EQ(world.changes(), 2U) << REPLAY;
  }
}

TEST(Fleet, ARegionThatIsCutOffTakesThreeTimeoutsMore) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    World world(seed, some_shape(dice, 2));
    world.pass(10'000 + dice.between(0, 1000));
    world.way = [](const std::string& edge, const std::string& to) {
      return (region_of(edge) == "r1") != (to == "r1") ? Way::kCut : Way::kGood;
    };
    world.reports = [](const std::string& edge) { return region_of(edge) != "r1"; };
    const HealthCheckRules& rules = world.rules();
    EXPECT_LE(world.until("r1", RegionHealthState::kDead, 60'000),
              rules.interval_ms * 3 / 2 + 3 * rules.timeout_ms + 600)
        << REPLAY;
    world.pass(20'000);
    EXPECT_EQ(world.changes(), 1U) << REPLAY;
  }
}

TEST(Fleet, ObserversThatRestartBringNobodyBack) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    World world(seed, some_shape(dice, 2));
    world.pass(10'000);
    world.way = [](const std::string&, const std::string& to) { return to == "r1" ? Way::kCut : Way::kGood; };
    world.reports = [](const std::string& edge) { return region_of(edge) != "r1"; };
    world.until("r1", RegionHealthState::kDead, 60'000);
    world.restart_observers();
    world.pass(20'000);
    EXPECT_EQ(world.changes(), 1U) << REPLAY;
  }
}

TEST(Fleet, OneObserverThatIsCutOffChangesNothing) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    World world(seed, some_shape(dice, 3));
    const bool still_reports = dice.percent(50);
    const std::string lost = world.edges()[dice.below(world.edges().size())].name;
    world.pass(5000);
    world.way = [&](const std::string& edge, const std::string&) {
      return edge == lost ? Way::kCut : Way::kGood;
    };
    world.reports = [&](const std::string& edge) { return still_reports || edge != lost; };
    world.pass(60'000);
    EXPECT_EQ(world.changes(), 0U) << lost << REPLAY;
  }
}

TEST(Fleet, ARegionWithManyEdgesOutvotesNobody) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    World world(seed, {1, 4, 1});
    world.pass(5000);
    world.way = [](const std::string& edge, const std::string& to) {
      return region_of(edge) == "r2" && to == "r1" ? Way::kErrors : Way::kGood;
    };
    world.pass(20'000);
    EXPECT_EQ(world.verdict("r1").state, RegionHealthState::kUp) << REPLAY;
  }
}

TEST(Fleet, ComingAndGoingCausesFewChanges) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    World world(seed, some_shape(dice, 2));
    world.pass(5000);
    for (int i = 0; i < 30; ++i) {
      world.kill("r1");
      world.pass(5000);
      world.revive("r1");
      world.pass(5000);
    }
    EXPECT_LE(world.changes(), 6U) << REPLAY;
    EXPECT_GE(world.changes(), 1U) << REPLAY;
    EXPECT_LE(world.until("r1", RegionHealthState::kUp, 400'000), 330'000) << REPLAY;
  }
}

// Neither a change between two bad states nor one of the places that cannot reach a region goes on without
// end.
TEST(Fleet, ComingAndGoingIsDampedInEveryState) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    const bool is_ill = dice.percent(50);
    World world(seed, is_ill ? some_shape(dice, 2) : std::vector<int>(6, 1));
    world.pass(5000);
    bool is_first = false;
    world.way = [&](const std::string& edge, const std::string& to) {
      if (to != "r1") return Way::kGood;
      if (is_ill) return is_first ? Way::kRefused : Way::kErrors;
      return region_of(edge) == (is_first ? "r2" : "r3") ? Way::kRefused : Way::kGood;
    };
    for (int i = 0; i < 60; ++i) {
      is_first = !is_first;
      world.pass(10'000);
    }
    EXPECT_LE(world.changes(), 10U) << REPLAY;
    EXPECT_GE(world.changes(), 2U) << REPLAY;
  }
}

TEST(Fleet, ANewLeaderKnowsHowOldAVerdictIs) {
  for (const std::int64_t well_ms : {100'000, 700'000}) {
    World world(1, {1, 1, 1});
    world.pass(10'000);
    for (const bool is_first : {true, false}) {
      world.kill("r1");
      world.until("r1", RegionHealthState::kDead, 10'000);
      if (!is_first) break;
      world.revive("r1");
      world.until("r1", RegionHealthState::kUp, 20'000);
      world.pass(well_ms);
      world.change_leader();
      world.pass(10'000);
    }
    EXPECT_EQ(world.verdict("r1").relapses, well_ms < verdicts::HealthHysteresis::kRelapseMs ? 1U : 0U)
        << world.story();
  }
}

// Only one region can tell the leader anything, and the leader may be cut off with it.
TEST(Fleet, ARegionThatReachesNothingElseDoesNotDecideAlone) {
  for (const bool is_idle : {false, true}) {
    World world(1, {1, 2});
    world.pass(10'000);
    world.way = [](auto&, auto&) { return Way::kCut; };
    world.reports = [](const std::string& edge) { return region_of(edge) == "r2"; };
    world.reaches_origin = [&](const std::string& edge) {
      return is_idle || edge == "r2-e2" ? std::nullopt : std::optional(false);
    };
    world.pass(60'000);
    EXPECT_EQ(world.verdict("r1").state, is_idle ? RegionHealthState::kDead : RegionHealthState::kUp)
        << world.story();
  }
}

TEST(Fleet, TwoRegionsThatLoseOnlyEachOther) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    World world(seed, std::vector<int>(static_cast<std::size_t>(dice.between(2, 5)), 1));
    world.pass(5000);
    world.way = [](const std::string& edge, const std::string& to) {
      const std::set<std::string> both = {region_of(edge), to};
      return both == std::set<std::string>{"r1", "r2"} ? Way::kCut : Way::kGood;
    };
    world.pass(30'000);
    EXPECT_EQ(world.verdict("r1").state, RegionHealthState::kUp) << REPLAY;
    EXPECT_THAT(world.verdict("r1").unreachable_from, ElementsAre("r2")) << REPLAY;
    EXPECT_THAT(world.verdict("r2").unreachable_from, ElementsAre("r1")) << REPLAY;
    EXPECT_EQ(world.changes(), 2U) << REPLAY;
    world.way = [](auto&, auto&) { return Way::kGood; };
    world.pass(30'000);
    EXPECT_TRUE(world.verdict("r1").is_healthy() && world.verdict("r2").is_healthy()) << REPLAY;
  }
}

TEST(Fleet, ABrownedOutRegionIsIll) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    World world(seed, some_shape(dice, 3));
    world.pass(10'000);
    const bool is_slow = dice.percent(50);
    world.way = [&](const std::string&, const std::string& to) {
      if (to != "r1") return Way::kGood;
      return is_slow ? Way::kSlow : dice.percent(60) ? Way::kErrors : Way::kGood;
    };
    EXPECT_LE(world.until("r1", RegionHealthState::kIll, 60'000), 30'000) << REPLAY;
    EXPECT_EQ(world.changes(), world.changes("r1")) << REPLAY;
  }
}

// One region lies about all others, and another one dies meanwhile.
TEST(Fleet, ALiarDecidesNothing) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    World world(seed, std::vector<int>(static_cast<std::size_t>(dice.between(5, 8)), 1));
    world.lies = [](const std::string& edge) { return region_of(edge) == "r2"; };
    world.pass(30'000);
    EXPECT_EQ(world.changes(), 0U) << REPLAY;
    world.kill("r1");
    EXPECT_LE(world.until("r1", RegionHealthState::kDead, 60'000), 5000) << REPLAY;
    EXPECT_EQ(world.changes(), world.changes("r1")) << REPLAY;
  }
}

TEST(Fleet, AllButOneDie) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    const std::vector<int> shape = some_shape(dice, 3);
    World world(seed, shape);
    world.pass(5000);
    for (std::size_t r = 1; r < shape.size(); ++r) world.kill("r" + std::to_string(r));
    world.pass(15'000);
    const std::string last = "r" + std::to_string(shape.size());
    const ObserverAssignment observers(world.edges());
    for (std::size_t r = 1; r < shape.size(); ++r) {
      const std::string region = "r" + std::to_string(r);
      bool is_seen = false;
      for (const std::string& edge : observers.observers_for_region(region))
        is_seen = is_seen || region_of(edge) == last;
      const RegionHealthState expected = is_seen ? RegionHealthState::kDead : world.verdict(region).state;
      EXPECT_EQ(world.verdict(region).state, expected) << region << REPLAY;
    }
    EXPECT_TRUE(world.verdict(last).is_healthy()) << REPLAY;
  }
}

TEST(Fleet, APausedOrNewLeaderJudgesNobodyWrongly) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    World world(seed, some_shape(dice, 2));
    world.pass(5000);
    for (int i = 0; i < 5; ++i) {
      world.leader_runs = false;
      world.pass(dice.between(100, 20'000));
      world.leader_runs = true;
      world.pass(3000);
      world.change_leader();
      world.pass(3000);
    }
    EXPECT_EQ(world.changes(), 0U) << REPLAY;
    world.kill("r1");
    world.until("r1", RegionHealthState::kDead, 10'000);
    world.change_leader();
    world.pass(10'000);
    EXPECT_EQ(world.verdict("r1").state, RegionHealthState::kDead) << REPLAY;
    EXPECT_EQ(world.changes(), 1U) << REPLAY;
  }
}

// Faults of all kinds at random; then they end.
TEST(Fleet, IsWellWhenAllFaultsHaveEnded) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    const std::vector<int> shape = some_shape(dice, 2);
    World world(seed, shape);
    for (int round = 0; round < 10; ++round) {
      const std::uint64_t salt = dice.next_u64();
      world.way = [salt](const std::string& edge, const std::string& to) {
        const std::uint64_t chance = hash_bytes(edge + to, salt) % 40;
        return chance < 5 ? static_cast<Way>(chance) : Way::kGood;
      };
      const std::string region = "r" + std::to_string(1 + dice.below(shape.size()));
      if (dice.percent(40)) world.kill(region);
      world.pass(dice.between(100, 20'000));
      world.revive(region);
    }
    world.way = [](auto&, auto&) { return Way::kGood; };
    world.pass(330'000);
    for (std::size_t r = 1; r <= shape.size(); ++r)
      EXPECT_TRUE(world.verdict("r" + std::to_string(r)).is_healthy()) << REPLAY;
    const std::size_t changes = world.changes();
    world.pass(30'000);
    EXPECT_EQ(world.changes(), changes) << REPLAY;
  }
}

TEST(Verdict, IsReadAsItWasWritten) {
  const wire::RegionHealthVerdict verdict{
      "eu-west", RegionHealthState::kIll, {"us"}, 3, {{"us", RegionHealthState::kDead, "us-1: x"}}};
  EXPECT_EQ(*wire::parse_verdict(*wire::Json::parse(serialize(verdict))), verdict);
  for (const char* const broken :
       {R"({})", R"({"region":"A","state":"up","unreachable_from":[],"relapses":0,"votes":[]})",
        R"({"region":"a","state":"off","unreachable_from":[],"relapses":0,"votes":[]})",
        R"({"region":"a","state":"up","unreachable_from":[1],"relapses":0,"votes":[]})",
        R"({"region":"a","state":"up","unreachable_from":[],"relapses":0,"votes":[{}]})"})
    EXPECT_FALSE(wire::parse_verdict(*wire::Json::parse(broken))) << broken;
}

TEST(Sight, IsReadAsItWasWritten) {
  wire::ObserverHealthReport sight{
      1000,
      2,
      false,
      {{"eu-west", RegionHealthState::kDead, "no answer: x"}, {"us", RegionHealthState::kUp, ""}}};
  std::string text;
  wire::JsonWriter writer(text);
  write(sight, writer);
  EXPECT_EQ(*wire::parse_health_view(*wire::Json::parse(text)), sight);
}

}  // namespace
}  // namespace meridian::health
