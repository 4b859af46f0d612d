// Name servers without a leader, in simulated time, from seeds. The bars are those of
// docs/concepts/health.md.
#include <gmock/gmock.h>

#include <algorithm>

#include "tests/health/simulated/node_world.h"

namespace meridian::health {
namespace {

using Dead = std::set<std::string>;

// One node in each region, and perhaps a second one in some.
std::vector<int> some_places(sim::Dice& dice, int regions) {
  std::vector<int> places;
  for (int i = 1; i <= regions; ++i) places.insert(places.end(), dice.percent(30) ? 2 : 1, i);
  return places;
}

TEST(Nodes, AKilledRegionIsLeftOutSoon) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    const int regions = static_cast<int>(dice.between(2, 5));
    NodeWorld world(seed, regions, some_places(dice, regions));
    world.pass(10'000 + dice.between(0, 1000));
    world.kill("r1", dice.percent(50));
    EXPECT_LE(world.until({"r1"}, 60'000), world.rules().interval_ms * 3 / 2 + 600) << "seed " << seed;
    world.pass(20'000);
    EXPECT_EQ(world.until({"r1"}, 1), 0) << "seed " << seed;
    world.revive("r1");
    EXPECT_LE(world.until({}, 60'000), 10'000) << "seed " << seed;
  }
}

TEST(Nodes, ARegionThatIsCutOffTakesThreeTimeoutsMore) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    const int regions = static_cast<int>(dice.between(2, 5));
    NodeWorld world(seed, regions, some_places(dice, regions));
    world.pass(10'000 + dice.between(0, 1000));
    world.reaches = [](const HealthObserverCandidate& node, const std::string& region) {
      return (node.region == "r1") == (region == "r1");
    };
    world.hears = [](const HealthObserverCandidate& a, const HealthObserverCandidate& b) {
      return (a.region == "r1") == (b.region == "r1");
    };
    world.reaches_origin = [](const HealthObserverCandidate& node) { return node.region != "r1"; };
    const HealthCheckRules& rules = world.rules();
    const std::int64_t most_ms = rules.interval_ms * 3 / 2 + 3 * rules.timeout_ms + 600;
    world.pass(most_ms);
    for (std::size_t i = 0; i < world.nodes().size(); ++i) {
      const bool is_cut_off = world.nodes()[i].region == "r1";
      EXPECT_EQ(world.dead_to(i), is_cut_off ? Dead() : Dead{"r1"}) << "seed " << seed << " node " << i;
    }
  }
}

// Its messages may still arrive, and it may still reach an origin.
TEST(Nodes, OneOfThreeThatIsCutOffChangesNothing) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    NodeWorld world(seed, 3, {1, 2, 3});
    const bool is_heard = dice.percent(50);
    world.pass(5000);
    world.reaches = [](const HealthObserverCandidate& node, const std::string&) { return node.name != "n2"; };
    world.hears = [&](const HealthObserverCandidate& a, const HealthObserverCandidate& b) {
      return is_heard || (a.name != "n2" && b.name != "n2");
    };
    world.reaches_origin = [&](const HealthObserverCandidate& node) { return is_heard || node.name != "n2"; };
    for (int i = 0; i < 600; ++i) {
      world.pass(100);
      ASSERT_EQ(world.until({}, 1), 0) << "seed " << seed << " after " << i;
    }
  }
}

TEST(Nodes, TwoRegionsThatLoseOnlyEachOtherStay) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    const int regions = static_cast<int>(dice.between(2, 5));
    NodeWorld world(seed, regions, some_places(dice, regions));
    world.pass(5000);
    const auto is_cut = [](const std::string& a, const std::string& b) {
      return Dead{a, b} == Dead{"r1", "r2"};
    };
    world.reaches = [&](const HealthObserverCandidate& node, const std::string& region) {
      return !is_cut(node.region, region);
    };
    // With two regions alone, somebody must tell the cut from a death.
    if (regions > 2)
      world.hears = [&](const HealthObserverCandidate& a, const HealthObserverCandidate& b) {
        return !is_cut(a.region, b.region);
      };
    for (int i = 0; i < 300; ++i) {
      world.pass(100);
      ASSERT_EQ(world.until({}, 1), 0) << "seed " << seed << " after " << i;
    }
  }
}

TEST(Nodes, ARestartBringsNobodyBack) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    NodeWorld world(seed, 3, {1, 2, 3});
    world.pass(10'000);
    world.kill("r1", true);
    world.until({"r1"}, 10'000);
    for (std::size_t node = 1; node < 3; ++node) world.restart(node);
    for (int i = 0; i < 200; ++i) {
      world.pass(100);
      ASSERT_EQ(world.until({"r1"}, 1), 0) << "seed " << seed << " after " << i;
    }
    world.revive("r1");
    EXPECT_LE(world.until({}, 60'000), 10'000) << "seed " << seed;
  }
}

TEST(Nodes, ALiarDecidesNothing) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    NodeWorld world(seed, 5, {1, 2, 3, 4, 5});
    world.lies = [](const HealthObserverCandidate& node) { return node.name == "n2"; };
    world.pass(30'000);
    EXPECT_EQ(world.until({}, 1), 0) << "seed " << seed;
    world.kill("r1", true);
    // The liar goes by what it finds itself, and by what the others tell.
    EXPECT_LE(world.until({"r1"}, 60'000), 5000) << "seed " << seed;
  }
}

TEST(Nodes, ALoneOneDecidesWhileItReachesAnOrigin) {
  for (const bool reaches_origin : {true, false}) {
    NodeWorld world(1, 3, {1});
    world.reaches_origin = [=](const HealthObserverCandidate&) { return reaches_origin; };
    world.pass(10'000);
    world.kill("r2", false);
    world.pass(5000);
    EXPECT_EQ(world.dead_to(0), reaches_origin ? Dead{"r2"} : Dead());
  }
}

// A firewall may stand between a node and the regions.
TEST(Nodes, WhoHasNeverReachedARegionSaysNothingOfIt) {
  NodeWorld world(1, 3, {1, 2});
  world.reaches = [](const HealthObserverCandidate& node, const std::string&) { return node.name == "n1"; };
  world.pass(60'000);
  EXPECT_EQ(world.until({}, 1), 0);
}

TEST(Nodes, AllDieAndReturn) {
  for (const int regions : {2, 3}) {
    NodeWorld world(1, regions, {1, 2});
    world.pass(10'000);
    Dead all;
    for (int i = 1; i <= regions; ++i) all.insert("r" + std::to_string(i));
    for (const std::string& region : all) world.kill(region, false);
    EXPECT_LE(world.until(all, 60'000), 5000) << regions;
    for (const std::string& region : all) world.revive(region);
    EXPECT_LE(world.until({}, 60'000), 10'000) << regions;
  }
}

TEST(OwnVerdicts, AreJoinedWithThoseOfTheLeader) {
  using wire::RegionHealthState;
  const wire::RegionHealthVerdict dead{"eu", RegionHealthState::kDead, {}, 0, {}},
      ill{"us", RegionHealthState::kIll, {}, 0, {}};
  verdicts::LocalHealthVerdicts own;
  own.import_verdicts(std::vector{dead, ill}, 0);
  EXPECT_EQ(own.merge_with_leader_verdicts(std::vector{dead, ill}, true), (std::vector{dead, ill}));
  EXPECT_EQ(own.merge_with_leader_verdicts(std::vector{ill}, true), std::vector{ill})
      << "nobody votes, and the leader says more";
  EXPECT_EQ(own.merge_with_leader_verdicts(std::vector{ill}, false), (std::vector{dead, ill}));
  // One node reaches it again, while the leader is silent.
  const std::vector<verdicts::ObserverReport> witnesses = {
      {"ns1", "ap", true, false, {{"eu", RegionHealthState::kUp, ""}}}};
  const std::vector<std::string> regions = {"eu", "us"};
  for (std::int64_t now_ms = 0; now_ms <= 5000; now_ms += 200) own.count_votes(witnesses, regions, now_ms);
  EXPECT_EQ(own.merge_with_leader_verdicts(std::vector{dead, ill}, false), std::vector{ill});
  EXPECT_EQ(own.merge_with_leader_verdicts(std::vector{dead, ill}, true), (std::vector{dead, ill}));
}

TEST(OwnVerdicts, WhereNobodyVotesTheLeadersLastWordStays) {
  using wire::RegionHealthState;
  const wire::RegionHealthVerdict dead{"eu", RegionHealthState::kDead, {}, 0, {}},
      up{"eu", RegionHealthState::kUp, {}, 0, {}};
  verdicts::LocalHealthVerdicts own;
  own.import_verdicts(std::vector{dead}, 0);
  own.apply_leader_verdicts(std::vector{dead});
  EXPECT_EQ(own.merge_with_leader_verdicts({}, false), std::vector{dead})
      << "the leader is silent, and so are all others";
  own.apply_leader_verdicts(std::vector{up});
  EXPECT_EQ(own.merge_with_leader_verdicts(std::vector{up}, false), std::vector{up})
      << "the leader has found it alive since";
  EXPECT_TRUE(own.local_verdicts().empty()) << "nor is it dead at the next start";
  const std::vector<verdicts::ObserverReport> witnesses = {
      {"ns1", "ap", true, false, {{"eu", RegionHealthState::kDead, ""}}}};
  own.count_votes(witnesses, std::vector<std::string>{"eu"}, 0);
  own.apply_leader_verdicts(std::vector{up});
  EXPECT_EQ(own.merge_with_leader_verdicts(std::vector{up}, true), std::vector{dead})
      << "whoever votes is not overruled";
}

// A node starts that was away while a region returned.
TEST(OwnVerdicts, VotesThatAgreeWithTheLeaderTakeNothingBack) {
  using wire::RegionHealthState;
  const wire::RegionHealthVerdict dead{"eu", RegionHealthState::kDead, {}, 3, {}},
      up{"eu", RegionHealthState::kUp, {}, 3, {}};
  verdicts::LocalHealthVerdicts own;
  own.import_verdicts(std::vector{dead}, 0);
  own.apply_leader_verdicts(std::vector{up});
  const std::vector<verdicts::ObserverReport> witnesses = {
      {"ns1", "ap", true, false, {{"eu", RegionHealthState::kUp, ""}}}};
  for (std::int64_t now_ms = 0; now_ms <= 5000; now_ms += 200) {
    own.count_votes(witnesses, std::vector<std::string>{"eu"}, now_ms);
    EXPECT_EQ(own.merge_with_leader_verdicts(std::vector{up}, true), std::vector{up}) << now_ms;
  }
}

}  // namespace
}  // namespace meridian::health
