// Verdicts, maps and the answers of name servers in one simulation, from seeds. The bars are those of
// docs/concepts/health.md and docs/concepts/steering.md.
#include <gtest/gtest.h>

#include <cstdlib>

#include "control-plane/leader/steering_map_controller.h"
#include "tests/health/simulated/failover/fleet.h"
#include "tests/lib/base/rounds.h"

namespace meridian::failover {
namespace {

constexpr health::HealthCheckRules kRules;
constexpr std::int64_t kKilledMs = kRules.interval_ms * 3 / 2 + 600;
constexpr std::int64_t kApartMs = kKilledMs + 3 * kRules.timeout_ms;
// From the verdict to the map: at most one a second, and the way to the log.
constexpr std::int64_t kMapMs = control::SteeringMapController::kStepMs + 100;
// All votes are known, and a leader has been found.
constexpr std::int64_t kBeginMs = 5000;

// MERIDIAN_SIM_SCHEDULES=5000 tries more of them.
std::uint64_t schedules() {
  const char* const soak = std::getenv("MERIDIAN_SIM_SCHEDULES");
  return soak != nullptr ? std::strtoull(soak, nullptr, 10) : meridian::test::rounds(150);
}

std::string story(std::uint64_t seed, Fleet& fleet) {
  return "\nseed " + std::to_string(seed) + "\n" + fleet.story().text();
}

// One fleet, and what befalls it by chance.
class Schedule {
 public:
  explicit Schedule(std::uint64_t seed)
      : dice_(seed, "schedule"), fleet_(seed, {static_cast<std::size_t>(dice_.between(2, kMostRegions))}) {}

  Fleet& run() {
    fleet_.pass(kBeginMs + dice_.between(0, 1000));
    lose_a_region();
    for (std::int64_t more = dice_.between(0, 3); more > 0; --more) {
      strike();
      fleet_.pass(dice_.between(200, 4000));
      if (dice_.percent(40)) fleet_.heal();
    }
    fleet_.heal();
    fleet_.pass(3000);
    return fleet_;
  }

 private:
  std::string some_region() {
    const std::vector<std::string> regions = fleet_.regions();
    return regions[dice_.below(regions.size())];
  }

  // The first fault, while all is well: its clients are elsewhere within the promised time.
  void lose_a_region() {
    const std::string region = some_region();
    const bool is_killed = dice_.percent(60);
    const bool takes_leader = fleet_.leads_from() == region;
    // Then the votes of the name servers are all that there is.
    const bool has_quorum = dice_.percent(75);
    if (!has_quorum) fleet_.lose_quorum();
    is_killed ? fleet_.kill(region) : fleet_.part(region);
    const std::int64_t most_ms = is_killed ? kKilledMs : kApartMs;
    fleet_.pass(most_ms);
    fleet_.story().add_breach("too late", fleet_.answers_with(region));
    fleet_.pass(kMapMs + (takes_leader ? sim::Etcd::kLeaseMs : 0));
    if (has_quorum) fleet_.story().add_breach("the map is too late", fleet_.map_with(region));
    if (dice_.percent(50)) fleet_.heal();
  }

  void strike() {
    const std::string region = some_region(), other = some_region();
    switch (dice_.below(10)) {
      case 0:
      case 1:
        // Two regions alone cannot tell a cut between them from a death.
        if (fleet_.has_cuts()) fleet_.heal();
        return dice_.percent(50) ? fleet_.kill(region) : fleet_.part(region);
      case 2:
        return fleet_.sicken(region);
      case 3:
        if (fleet_.living() > 2) fleet_.silence(region);
        return;
      case 4:
        if (fleet_.living() > 2 && region != other) fleet_.cut(region, other);
        return;
      case 5:
        return fleet_.stop_leader();
      case 6:
        return fleet_.drain(region, dice_.between(1000, 20'000));
      case 7:
        return publish();
      case 8:
        return fleet_.set_clock(dice_.below(3), dice_.between(-4'000'000, 4'000'000));
      default:
        return fleet_.restart_name_server(dice_.below(3));
    }
  }

  void publish() {
    Edition edition = fleet_.edition();
    if (edition.regions > 3 && dice_.percent(50)) {
      edition.has_third = !edition.has_third;
    } else {
      edition.has_news = !edition.has_news;
    }
    fleet_.publish(edition);
  }

  sim::Dice dice_;
  Fleet fleet_;
};

TEST(Failover, KeepsItsPromisesInEverySchedule) {
  std::size_t maps = 0;
  const std::uint64_t count = schedules();
  for (std::uint64_t seed = 1; seed <= count; ++seed) {
    Schedule schedule(seed);
    Fleet& fleet = schedule.run();
    ASSERT_TRUE(fleet.story().breaches().empty()) << story(seed, fleet);
    maps += fleet.maps();
  }
  EXPECT_GT(maps, 2 * count) << "nothing has happened";
}

// While a region comes and goes, its clients stay elsewhere.
TEST(Failover, ComingAndGoingChangesTheMapSeldom) {
  for (std::uint64_t seed = 1; seed <= meridian::test::rounds(2); ++seed) {
    Fleet fleet(seed, {.regions = 3, .ttl_s = 30});
    fleet.pass(kBeginMs);
    const std::size_t before = fleet.maps();
    for (int i = 0; i < 30; ++i) {
      fleet.kill("r3");
      fleet.pass(5000);
      fleet.heal();
      fleet.pass(5000);
    }
    EXPECT_LE(fleet.maps() - before, 6U) << story(seed, fleet);
    EXPECT_GE(fleet.maps() - before, 1U) << story(seed, fleet);
  }
}

TEST(Failover, AllClientsReturnWhenTheFaultHasEnded) {
  for (std::uint64_t seed = 1; seed <= meridian::test::rounds(5); ++seed) {
    sim::Dice dice(seed, "return");
    Fleet fleet(seed, {static_cast<std::size_t>(dice.between(2, kMostRegions))});
    fleet.pass(kBeginMs);
    EXPECT_EQ(fleet.away_from_home(), "") << story(seed, fleet);
    fleet.kill("r1");
    fleet.pass(5000);
    EXPECT_NE(fleet.away_from_home(), "") << story(seed, fleet);
    // All clocks are wrong while the region returns, and are set right then.
    const std::int64_t wrong_by_ms = dice.between(-4'000'000, 4'000'000);
    for (std::size_t node = 0; node < 3; ++node) fleet.set_clock(node, wrong_by_ms);
    fleet.heal();
    // It is well after some probes, waits for one TTL, and gets back a tenth with each further one.
    fleet.pass(10'000);
    for (std::size_t node = 0; node < 3; ++node) fleet.set_clock(node, -wrong_by_ms);
    fleet.pass(12 * kTtlMs);
    EXPECT_EQ(fleet.away_from_home(), "") << story(seed, fleet);
  }
}

// The last word of a leader that is gone does not keep a region away that answers again. The site `bank` may
// be served from r1 and r2 only.
TEST(Failover, ARegionReturnsWithoutALeader) {
  for (std::uint64_t seed = 1; seed <= meridian::test::rounds(5); ++seed) {
    Fleet fleet(seed, {3});
    fleet.pass(kBeginMs);
    fleet.kill("r1");
    fleet.pass(kKilledMs + kMapMs + sim::Etcd::kLeaseMs);
    ASSERT_EQ(fleet.map_with("r1"), "") << story(seed, fleet);
    fleet.lose_quorum();
    fleet.revive("r1");
    fleet.pass(10'000);
    fleet.kill("r2");
    fleet.pass(kKilledMs);
    EXPECT_EQ(fleet.answers_with("r2"), "") << story(seed, fleet);
  }
}

// Its edges say for a while that the other region is dead, as that was while they were cut off.
TEST(Failover, ARegionThatWasCutOffDoesNotCallAllClientsBack) {
  for (std::uint64_t seed = 1; seed <= meridian::test::rounds(10); ++seed) {
    Fleet fleet(seed, {2});
    fleet.pass(kBeginMs);
    fleet.part("r2");
    fleet.pass(kApartMs + kMapMs);
    fleet.heal();
    fleet.pass(6000);
    EXPECT_TRUE(fleet.story().breaches().empty()) << story(seed, fleet);
  }
}

// The name servers still follow the leader, which gets no reports.
TEST(Failover, NameServersFailOverWhenTheLeaderHasNoVotes) {
  for (std::uint64_t seed = 1; seed <= meridian::test::rounds(3); ++seed) {
    Fleet fleet(seed, {4});
    fleet.pass(kBeginMs);
    fleet.drop_edge_reports();
    fleet.kill("r4");
    fleet.pass(kKilledMs);
    ASSERT_NE(fleet.map_with("r4"), "") << story(seed, fleet);
    EXPECT_EQ(fleet.answers_with("r4"), "") << story(seed, fleet);
  }
}

TEST(Failover, ANewLeaderContinuesTheGradualReturnOfClients) {
  for (std::uint64_t seed = 1; seed <= meridian::test::rounds(2); ++seed) {
    Fleet fleet(seed, {.regions = 4, .ttl_s = 30});
    fleet.pass(kBeginMs);
    fleet.kill("r4");
    fleet.pass(kKilledMs + kMapMs);
    fleet.heal();
    fleet.pass(20'000);
    fleet.stop_leader();
    fleet.pass(sim::Etcd::kLeaseMs + 2 * kMapMs);
    ASSERT_NE(fleet.leads_from(), "") << story(seed, fleet);
    EXPECT_NE(fleet.away_from_home(), "") << story(seed, fleet);
    EXPECT_TRUE(fleet.story().breaches().empty()) << story(seed, fleet);
  }
}

TEST(Failover, ADrainMovesClientsStepByStepAndEnds) {
  for (std::uint64_t seed = 1; seed <= meridian::test::rounds(3); ++seed) {
    Fleet fleet(seed, {3});
    fleet.pass(kBeginMs);
    fleet.drain("r3", 9 * kTtlMs);
    fleet.pass(kTtlMs / 2);
    EXPECT_NE(fleet.answers_with("r3"), "") << "all have left at once" << story(seed, fleet);
    // A quarter within each TTL.
    fleet.pass(5 * kTtlMs);
    EXPECT_EQ(fleet.answers_with("r3"), "") << story(seed, fleet);
    fleet.pass(20 * kTtlMs);
    EXPECT_EQ(fleet.away_from_home(), "") << story(seed, fleet);
  }
}

}  // namespace
}  // namespace meridian::failover
