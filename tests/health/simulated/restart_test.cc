// Name servers that restart without saved state, in simulated time. Each is a location of its own, as name
// servers are by default. Probes and messages are imitated.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "lib/health/startup_health_check.h"
#include "lib/health/unreached_region_policy.h"
#include "lib/verdicts/local_health_verdicts.h"
#include "tests/health/simulated/watching.h"
#include "tests/sim/dice.h"

namespace meridian::health {
namespace {

class RestartingServers {
 public:
  using Regions = std::set<std::string>;

  RestartingServers(std::uint64_t seed, std::size_t count) : dice_(seed, "restart"), servers_(count) {
    for (std::size_t i = 0; i < count; ++i) restart(i);
  }

  // Whether a probe is answered. A probe that is not takes `failure_ms`.
  std::function<bool(std::size_t server, const std::string& region)> reaches = [](auto, auto&) {
    return true;
  };
  std::int64_t failure_ms = 10;

  void restart(std::size_t index) {
    Server& server = servers_[index] = Server();
    for (const std::string& region : regions_)
      server.targets.push_back({region, ProbeState(rules_), now_ms_});
    server.unreached.set_expected_regions({regions_.begin(), regions_.end()});
    server.startup = StartupHealthCheck({regions_.begin(), regions_.end()}, rules_, now_ms_);
  }
  void kill(std::size_t index) { servers_[index].is_dead = true; }

  // Returns false as soon as a server that answers does not leave out exactly `expected`.
  bool leave_out_for(const Regions& expected, std::int64_t ms) {
    for (const std::int64_t end_ms = now_ms_ + ms; now_ms_ < end_ms;) {
      pass(100);
      for (const Server& server : servers_) {
        if (!server.is_dead && server.startup.may_answer_queries() && left_out_by(server) != expected)
          return false;
      }
    }
    return true;
  }
  bool all_answer() const {
    return std::all_of(servers_.begin(), servers_.end(),
                       [](auto& each) { return each.startup.may_answer_queries(); });
  }

  void pass(std::int64_t ms) {
    for (const std::int64_t end_ms = now_ms_ + ms; now_ms_ < end_ms;) {
      now_ms_ += kStepMs;
      for (std::size_t i = 0; i < servers_.size(); ++i) {
        if (servers_[i].is_dead) continue;
        probe(i);
        if (now_ms_ % 100 == 0) count(i);
      }
    }
  }

 private:
  struct Server {
    std::vector<Watching> targets;
    UnreachedRegionReportFilter unreached;
    StartupHealthCheck startup;
    verdicts::LocalHealthVerdicts verdicts;
    std::vector<wire::HealthObservation> reported;
    bool is_dead = false;
  };

  static Regions left_out_by(const Server& server) {
    Regions regions = server.startup.excluded_regions();
    for (const wire::RegionHealthVerdict& verdict : server.verdicts.merge_with_leader_verdicts({}, false)) {
      if (verdict.state == wire::RegionHealthState::kDead) regions.insert(verdict.region);
    }
    return regions;
  }

  void probe(std::size_t index) {
    for (Watching& each : servers_[index].targets) {
      each.step(now_ms_, [&]() -> ProbeResult {
        if (reaches(index, each.region)) return {200, dice_.between(5, 200)};
        return {0, failure_ms, "no answer"};
      });
    }
  }

  void count(std::size_t index) {
    Server& self = servers_[index];
    std::vector<wire::HealthObservation> reached, unreached, observations;
    for (const Watching& each : self.targets) {
      if (!each.mind.is_state_known()) continue;
      (each.mind.has_ever_succeeded() ? reached : unreached)
          .push_back({each.region, each.mind.state(), each.mind.failure_reason()});
    }
    for (const Server& other : servers_) {
      if (&other != &self && !other.is_dead)
        observations.insert(observations.end(), other.reported.begin(), other.reported.end());
    }
    self.reported = self.unreached.observations_to_report(reached, unreached, observations, now_ms_);
    observations.insert(observations.end(), self.reported.begin(), self.reported.end());
    std::vector<verdicts::ObserverReport> witnesses;
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      const std::string name = "ns" + std::to_string(i);
      if (!servers_[i].is_dead) witnesses.push_back({name, name, true, false, servers_[i].reported, false});
    }
    self.verdicts.count_votes(witnesses, regions_, now_ms_);
    self.startup.apply_health_results(observations, self.verdicts.merge_with_leader_verdicts({}, false),
                                      now_ms_);
  }

  const HealthCheckRules rules_;
  const std::vector<std::string> regions_ = {"r1", "r2", "r3"};
  sim::Dice dice_;
  std::int64_t now_ms_ = 1'000'000;
  std::vector<Server> servers_;
};

TEST(Restart, DeadRegionIsInNoAnswerAfterRestartsWithoutSavedState) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::Dice dice(seed, "test");
    const auto count = static_cast<std::size_t>(dice.between(1, 3));
    RestartingServers servers(seed, count);
    servers.failure_ms = dice.percent(50) ? 10 : HealthCheckRules().timeout_ms;
    servers.pass(5000);
    // The region dies while all name servers are down.
    servers.reaches = [](std::size_t, const std::string& region) { return region != "r1"; };
    for (std::size_t i = 0; i < count; ++i) servers.restart(i);
    ASSERT_TRUE(servers.leave_out_for({"r1"}, StartupHealthCheck::kMaxWaitMs)) << "seed " << seed;
    ASSERT_TRUE(servers.all_answer()) << "seed " << seed;
    for (int i = 0; i < 5; ++i) {
      ASSERT_TRUE(servers.leave_out_for({"r1"}, dice.between(100, 8000))) << "seed " << seed;
      servers.restart(dice.below(count));
    }
    ASSERT_TRUE(servers.leave_out_for({"r1"}, 30'000)) << "seed " << seed;
    servers.reaches = [](auto, auto&) { return true; };
    servers.pass(10'000);
    EXPECT_TRUE(servers.leave_out_for({}, 1000)) << "seed " << seed;
  }
}

TEST(Restart, HealthyFleetIsAnsweredAfterOneProbe) {
  RestartingServers servers(1, 2);
  EXPECT_TRUE(servers.leave_out_for({}, 400));
  EXPECT_TRUE(servers.all_answer());
}

TEST(Restart, OnlyAFaultThatTheVerdictsLackDelaysTheAnswers) {
  const wire::AddressFault of_site{"192.0.2.1", "shop", wire::AddressFaultState::kFailing, "status 500"};
  wire::AddressFault of_address = of_site;
  of_address.site.clear();
  const auto answers_at_once = [](const wire::AddressFault& seen, wire::RegionHealthState state,
                                  std::vector<wire::AddressFault> known) {
    wire::HealthObservation observation{"r1", wire::RegionHealthState::kUp, ""};
    observation.faults = std::vector{seen};
    wire::RegionHealthVerdict verdict{"r1", state, {}, 0, {}};
    verdict.faults = std::move(known);
    StartupHealthCheck check({"r1"}, HealthCheckRules(), 0);
    check.apply_health_results({&observation, 1}, {&verdict, 1}, 100);
    return check.may_answer_queries();
  };
  EXPECT_FALSE(answers_at_once(of_address, wire::RegionHealthState::kUp, {}));
  EXPECT_FALSE(answers_at_once(of_address, wire::RegionHealthState::kUp, {of_site}));
  EXPECT_TRUE(answers_at_once(of_site, wire::RegionHealthState::kUp, {of_address}));
  EXPECT_TRUE(answers_at_once(of_address, wire::RegionHealthState::kDead, {}));
}

TEST(Restart, FirewalledServerAbstainsAlsoAfterItsNeighbourDies) {
  RestartingServers servers(1, 2);
  servers.reaches = [](std::size_t server, const std::string& region) {
    return server == 0 || region != "r1";
  };
  EXPECT_TRUE(servers.leave_out_for({}, 20'000));
  servers.kill(0);
  EXPECT_TRUE(servers.leave_out_for({}, 30'000));
}

TEST(Restart, ServerThatReachesNoRegionLeavesOutNone) {
  RestartingServers servers(1, 1);
  servers.reaches = [](auto, auto&) { return false; };
  EXPECT_TRUE(servers.leave_out_for({}, 30'000));
  EXPECT_TRUE(servers.all_answer());
}

}  // namespace
}  // namespace meridian::health
