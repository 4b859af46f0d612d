#include "edge/problems/origin_problem_detector.h"

#include <gtest/gtest.h>

namespace meridian::edge {
namespace {

class OriginProblemTest : public testing::Test {
 protected:
  OriginProblemTest() { configure({{.url = "http://a.test"}}); }

  void configure(std::vector<upstream::UpstreamTargetOptions> targets) {
    upstream::UpstreamGroupOptions options;
    options.name = "shop";
    options.targets = std::move(targets);
    group = upstream::make_shared_group(options).value();
    detector.set_groups({group});
  }
  upstream::TargetEvidence& evidence(std::size_t target = 0) { return group->target(target).evidence(); }
  void refuse(std::size_t target = 0) {
    evidence(target).record_connect_failure({ErrorCode::kRefused, ErrorSource::kOrigin, true, ""},
                                            clock.mono_ms());
  }
  void respond(int good, int errors, int status = 500) {
    for (int i = 0; i < errors; ++i) evidence().record_server_error(status);
    for (int i = 0; i < good; ++i) evidence().record_good_response();
  }
  // Runs one round a second, each after `traffic`. Returns the kinds of the last round's problems.
  std::string run(int seconds, const std::function<void()>& traffic = [] {}) {
    DetectedProblems found;
    for (int i = 0; i < seconds; ++i) {
      traffic();
      clock.advance_ms(1000);
      found.clear();
      detector.detect(names, found);
    }
    std::string kinds;
    for (const DetectedProblem& each : found)
      kinds.append(kinds.empty() ? "" : " ").append(wire::describe_problem(each.kind).name);
    return kinds;
  }

  ManualClock clock;
  std::function<void()> on_probe = [] {};
  OriginProblemDetector::FailingNames names;
  OriginProblemDetector::Group group;
  OriginProblemDetector detector{clock, [this](const OriginProblemDetector::Group&, std::size_t) {
                                   on_probe();
                                   return true;
                                 }};
};

TEST_F(OriginProblemTest, RestartOfTheAppIsNoProblem) {
  EXPECT_EQ(run(3, [&] { refuse(); }), "");
  evidence().record_connected(nullptr, clock.mono_ms());
  EXPECT_EQ(run(10), "");
  EXPECT_FALSE(evidence().has_failures());
}

TEST_F(OriginProblemTest, ProbesConfirmAndEndAFaultWithoutTraffic) {
  refuse();
  on_probe = [&] { refuse(); };
  EXPECT_EQ(run(7), "origin-unreachable");
  EXPECT_EQ(run(3600), "origin-unreachable");
  on_probe = [&] { evidence().record_connected(nullptr, clock.mono_ms()); };
  EXPECT_EQ(run(6), "");
}

TEST_F(OriginProblemTest, AnOriginThatRequestsAvoidIsTestedAlthoughNoneHasFailed) {
  on_probe = [&] { refuse(); };
  group->reachability().record_fault(upstream::NetworkPathFault::kNoConnection, clock.mono_ms());
  group->reachability().record_relay_success(clock.mono_ms());
  EXPECT_EQ(run(8), "origin-degraded");
  configure({{.url = "http://a.test"}, {.url = "http://b.test", .backup = true}});
  EXPECT_EQ(run(8), "");
  group->target(0).reachability().set_unreachable();
  EXPECT_EQ(run(8), "origin-degraded");
}

TEST_F(OriginProblemTest, ForgettingResponsesEndsNoFaultThatContinues) {
  const auto hang = [&] { evidence().record_abandoned(); };
  EXPECT_EQ(run(10, hang), "origin-unreachable");
  EXPECT_EQ(run(30), "origin-unreachable");
  detector.forget_responses();
  EXPECT_EQ(run(1), "");
  EXPECT_EQ(run(10, hang), "origin-unreachable");
  EXPECT_EQ(run(5, [&] { refuse(); }), "origin-unreachable");
  detector.forget_responses();
  EXPECT_EQ(run(1), "origin-unreachable");
}

TEST_F(OriginProblemTest, FaultIsCriticalOnlyIfAllOriginsHaveOne) {
  configure({{.url = "http://a.test"}, {.url = "http://b.test"}});
  EXPECT_EQ(run(5, [&] { refuse(0); }), "origin-degraded");
  EXPECT_EQ(run(5, [&] { refuse(1); }), "origin-unreachable origin-unreachable");
}

TEST_F(OriginProblemTest, RepairThatARelayNoticesFirstOpensNoProblem) {
  group->reachability().record_fault(upstream::NetworkPathFault::kNoConnection, clock.mono_ms());
  EXPECT_EQ(run(5, [&] { refuse(); }), "origin-unreachable");
  group->reachability().record_relay_success(clock.mono_ms());
  for (int i = 0; i < 6; ++i) EXPECT_EQ(run(1), "origin-unreachable") << i;
  evidence().record_connected(nullptr, clock.mono_ms());
  EXPECT_EQ(run(1), "");
}

TEST_F(OriginProblemTest, OutageBecomesDegradedIfOnlyAnotherOriginReturns) {
  configure({{.url = "http://a.test"}, {.url = "http://b.test"}});
  EXPECT_EQ(run(5, [&] { refuse(0), refuse(1); }), "origin-unreachable origin-unreachable");
  evidence(1).record_connected(nullptr, clock.mono_ms());
  EXPECT_EQ(run(9), "origin-unreachable");
  EXPECT_EQ(run(1), "origin-degraded");
}

TEST_F(OriginProblemTest, OnlyStatusesThatABackupReplacesAreDegraded) {
  for (const int status : {500, 503}) {
    configure({{.url = "http://a.test"}, {.url = "http://b.test", .backup = true}});
    EXPECT_EQ(run(7, [&] { respond(0, 1, status); }), status == 500 ? "app-errors" : "origin-degraded");
  }
}

TEST_F(OriginProblemTest, ErrorsAtLowTrafficAreDetectedAndOutlastAPause) {
  respond(1000, 0);
  for (int i = 0; i < 4; ++i) {
    EXPECT_EQ(run(5), "");
    respond(0, 1);
  }
  EXPECT_EQ(run(1), "app-errors");
  EXPECT_EQ(run(600), "app-errors");
  EXPECT_EQ(run(4, [&] { respond(1, 0); }), "");
}

TEST_F(OriginProblemTest, BurstsAndAMinorityOfErrorsAreNoProblem) {
  respond(0, 100);
  for (int i = 0; i < 30; ++i) EXPECT_EQ(run(1, [&] { respond(70, 30); }), "") << i;
  EXPECT_EQ(run(30, [&] { respond(0, 10, 501); }), "");
  EXPECT_EQ(run(11, [&] { respond(0, 100); }), "app-errors");
  EXPECT_EQ(run(10, [&] { respond(100, 0); }), "");
}

TEST_F(OriginProblemTest, AbandonedRequestsCountOnlyIfNoneSucceeds) {
  const auto abandon = [&] {
    for (int i = 0; i < 5; ++i) evidence().record_abandoned();
  };
  EXPECT_EQ(run(20, [&] { abandon(), respond(1, 0); }), "");
  EXPECT_EQ(run(11, abandon), "origin-unreachable");
}

TEST_F(OriginProblemTest, ConnectionFaultReplacesAppErrors) {
  EXPECT_EQ(run(7, [&] { respond(0, 5); }), "app-errors");
  EXPECT_EQ(run(5, [&] { refuse(); }), "origin-unreachable");
  evidence().record_connected(nullptr, clock.mono_ms());
  EXPECT_EQ(run(1), "");
}

TEST_F(OriginProblemTest, OldAddressesSoftenOnlyAFaultOfTheNameServers) {
  names = {{"a.test", "no answer", 1000, false}};
  EXPECT_EQ(run(10), "origin-degraded");
  names = {{"a.test", "no such name", 1000, true}};
  EXPECT_EQ(run(1), "origin-not-resolved");
  names.clear();
  EXPECT_EQ(run(1), "");
}

TEST_F(OriginProblemTest, ProblemEndsWhenItsOriginIsRemoved) {
  EXPECT_EQ(run(5, [&] { refuse(); }), "origin-unreachable");
  configure({{.url = "http://b.test"}});
  EXPECT_EQ(run(1), "");
}

TEST_F(OriginProblemTest, ExpiryThresholdFollowsTheLifetimeAndProbesFindTheRenewal) {
  constexpr std::int64_t kHourMs = 3'600'000;
  configure({{.url = "https://a.test"}});
  const auto present = [&](std::int64_t life_h, std::int64_t left_h) {
    TlsInfo tls;
    tls.server_not_after_ms = clock.wall_ms() + left_h * kHourMs;
    tls.server_not_before_ms = tls.server_not_after_ms - life_h * kHourMs;
    evidence().record_connected(&tls, clock.mono_ms());
  };
  EXPECT_EQ(run(1, [&] { present(2160, 360); }), "");
  EXPECT_EQ(run(1, [&] { present(24, 8); }), "");
  EXPECT_EQ(run(1, [&] { present(24, 4); }), "origin-certificate-expiring");
  on_probe = [&] { present(2160, 300); };
  EXPECT_EQ(run(300), "origin-certificate-expiring");
  on_probe = [&] { present(2160, 2160); };
  EXPECT_EQ(run(31), "");
}

TEST_F(OriginProblemTest, LastOfTenThousandSitesIsReachedInFiveRounds) {
  std::vector<OriginProblemDetector::Group> groups(9999, group);
  configure({{.url = "http://b.test"}});
  groups.push_back(group);
  detector.set_groups(std::move(groups));
  EXPECT_EQ(run(5, [&] { refuse(); }), "origin-unreachable");
}

}  // namespace
}  // namespace meridian::edge
