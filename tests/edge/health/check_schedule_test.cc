#include "edge/health/check_schedule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <cstring>

#include "config/warnings/warnings.h"
#include "lib/wire/outside_check.h"

namespace meridian::edge {
namespace {

using CheckKind = CheckOutcome::Kind;
using CheckedCertificate = config::CheckedHost::Certificate;

std::string checked_site_text(const std::string& keys) {
  return "sites: [ { name: shop, origins: [ { url: \"http://app.test\" } ], " + keys + " } ]\n";
}

std::shared_ptr<const config::OutsideCheckPlan> check_plan_of(const std::string& text) {
  const Result<config::FleetConfig> fleet = config::parse_fleet_config(text, "fleet.yaml");
  EXPECT_TRUE(fleet) << fleet.error().context;
  return fleet ? config::build_outside_check_plan(*fleet) : nullptr;
}

std::shared_ptr<config::OutsideCheckPlan> numbered_check_plan(std::size_t sites) {
  auto plan = std::make_shared<config::OutsideCheckPlan>();
  for (std::size_t i = 0; i < sites; ++i)
    plan->hosts.push_back({.site = std::to_string(i), .host = std::to_string(i) + ".test"});
  return plan;
}

TEST(OutsideCheckPlanTest, OnlyTheFirstWholeNameRequestsThePath) {
  const auto plan = check_plan_of(
      checked_site_text(R"(hosts: ["*.shop.test", a.test, b.test], outside_check: { path: /healthz })"));
  ASSERT_EQ(plan->hosts.size(), 3U);
  EXPECT_EQ(plan->hosts[0].host + plan->hosts[0].path, "a.test/healthz");
  EXPECT_EQ(plan->hosts[1].host + plan->hosts[1].path, "b.test");
  EXPECT_EQ(plan->hosts[2].server_name, "meridian-check.shop.test");
  EXPECT_EQ(plan->hosts[2].certificate, CheckedCertificate::kAny);
}

TEST(OutsideCheckPlanTest, OnDemandWildcardsSendNoServerName) {
  const auto plan = check_plan_of(checked_site_text(R"(hosts: ["*.shop.test", "*"])") +
                                  "acme: { on_demand: { ask: \"http://app.test/ask\" } }\n");
  ASSERT_EQ(plan->hosts.size(), 2U);
  for (const config::CheckedHost& host : plan->hosts) {
    EXPECT_EQ(host.server_name, "");
    EXPECT_EQ(host.certificate, CheckedCertificate::kOptional);
  }
}

TEST(OutsideCheckPlanTest, HostOutsideTheZonesIsResolvedByTheSitesName) {
  const auto plan = check_plan_of(
      checked_site_text("hosts: [www.cdn.test, shop.test]") +
      "regions: [ { name: eu, country: DE, addresses: [192.0.2.1] } ]\n"
      "steering: { zone: cdn.test, name_servers: [ { name: ns.cdn.test, addresses: [192.0.2.53] } ] }\n");
  EXPECT_EQ(plan->hosts[0].dns_name, "www.cdn.test");
  EXPECT_EQ(plan->hosts[1].dns_name, "shop.cdn.test");
}

TEST(OutsideCheckPlanTest, InvalidKeysAreRejectedWithTheirPlace) {
  const std::pair<const char*, const char*> cases[] = {
      {"outside_check: { path: healthz }", "outside_check.path"},
      {"outside_check: { host: other.test }", "outside_check.host"},
      {"rules: [ { path: /a, outside_check: { path: /b } } ]", "cannot be set by a rule"}};
  for (const auto& [keys, message] : cases) {
    const auto fleet =
        config::parse_fleet_config(checked_site_text(std::string("hosts: [a.test], ") + keys), "f");
    ASSERT_FALSE(fleet) << keys;
    EXPECT_THAT(fleet.error().context, testing::HasSubstr(message));
  }
}

TEST(OutsideCheckPlanTest, PathWithChecksOffGetsAWarning) {
  config::Warnings warnings;
  const auto fleet =
      config::parse_fleet_config(checked_site_text("hosts: [a.test], outside_check: { path: /a }") +
                                     "outside_checks: { enabled: false }\n",
                                 "f", warnings);
  ASSERT_TRUE(fleet);
  EXPECT_EQ(config::build_outside_check_plan(*fleet), nullptr);
  EXPECT_THAT(warnings, testing::ElementsAre(testing::HasSubstr("has no effect")));
}

struct CheckAssignmentTest : testing::Test {
  void add_edge(const std::string& region, int number) {
    wire::EdgeRecordView& edge = fleet.edges.emplace_back();
    edge.name = region + "-" + std::to_string(number);
    edge.region = region;
    edge.addresses = {"http://" + edge.name, "https://" + edge.name};
    edge.has_joined = true;
  }
  CheckAssignment share_of(const std::string& edge, const std::set<std::string>& unreachable = {}) {
    setup.self = edge;
    return assign_outside_checks(setup, fleet, unreachable);
  }
  std::vector<std::string> regions_checked_by(const std::string& edge,
                                              const std::set<std::string>& unreachable = {}) {
    const CheckAssignment assignment = share_of(edge, unreachable);
    std::vector<std::string> regions;
    regions.reserve(assignment.shares.size());
    for (const CheckAssignment::Share& share : assignment.shares) regions.push_back(share.target.region);
    return regions;
  }

  OutsideCheckSetup setup{.plan = numbered_check_plan(200)};
  FleetState fleet;
};

TEST_F(CheckAssignmentTest, RegionOnlyStandsInForOthersThatAreDrained) {
  setup.has_verdicts = true;
  add_edge("us", 1);
  EXPECT_FALSE(share_of("us-1").shares.at(0).target.is_self_check);
  add_edge("eu", 1);
  fleet.edges.back().is_draining = true;
  EXPECT_TRUE(share_of("us-1").shares.at(0).target.is_self_check);
}

TEST_F(CheckAssignmentTest, EveryPairHasTwoCheckersInOtherRegions) {
  for (const char* region : {"ap", "eu", "us"}) {
    for (int i = 0; i < 5; ++i) add_edge(region, i);
  }
  std::map<std::pair<std::string, std::size_t>, int> checkers;
  for (const wire::EdgeRecordView& edge : fleet.edges) {
    const CheckAssignment assignment = share_of(edge.name);
    for (const CheckAssignment::Share& share : assignment.shares) {
      EXPECT_NE(share.target.region, edge.region);
      EXPECT_LT(share.hosts.size(), 70U);
      EXPECT_THAT(share.target.urls, testing::Each(testing::StartsWith("https:")));
      for (const std::size_t host : share.hosts) ++checkers[{share.target.region, host}];
    }
  }
  EXPECT_EQ(checkers.size(), 600U);
  EXPECT_THAT(checkers, testing::Each(testing::Pair(testing::_, 2)));
}

TEST_F(CheckAssignmentTest, SingleRegionChecksAnotherEdgeFirst) {
  add_edge("eu", 1);
  add_edge("eu", 2);
  CheckSchedule schedule;
  schedule.assign(setup.plan, share_of("eu-1"), 0);
  for (std::int64_t now_ms = 0; now_ms < 3000; now_ms += 1000)
    EXPECT_THAT(schedule.start_next(now_ms).value_or(CheckSchedule::Check()).urls,
                testing::ElementsAre("https://eu-2", "https://eu-1"));
}

TEST_F(CheckAssignmentTest, RegionChecksItselfWhenAllOthersAreUnreachable) {
  add_edge("eu", 1);
  add_edge("us", 1);
  EXPECT_THAT(regions_checked_by("eu-1"), testing::ElementsAre("us"));
  EXPECT_THAT(regions_checked_by("eu-1", {"us"}), testing::ElementsAre("eu", "us"));
}

TEST_F(CheckAssignmentTest, TheLastLivingRegionFindsItselfUnreachableOnlyAfterASuccess) {
  setup.plan = numbered_check_plan(1);
  setup.has_verdicts = true;
  add_edge("eu", 1);
  for (const bool is_only_region : {true, false}) {
    if (!is_only_region) add_edge("us", 1);
    fleet.regions["us"].verdict.state = wire::RegionHealthState::kDead;
    for (const CheckKind first : {CheckKind::kPassed, CheckKind::kUnreachable}) {
      CheckSchedule schedule;
      schedule.assign(setup.plan, share_of("eu-1"), 0);
      for (std::int64_t now_ms = 0; now_ms < 100'000; now_ms += 500) {
        if (const auto check = schedule.start_next(now_ms))
          schedule.finish(check->key,
                          {now_ms < 5000 ? first : CheckKind::kUnreachable, {}, "", check->urls[0]}, now_ms);
      }
      EXPECT_EQ(schedule.unreachable_regions().contains("eu"), is_only_region || first == CheckKind::kPassed);
    }
  }
}

TEST_F(CheckAssignmentTest, AnAddressThatFailsForAllSitesIsSkippedWhileItsRegionHasAnother) {
  setup.has_verdicts = true;
  add_edge("eu", 1);
  add_edge("us", 1);
  add_edge("us", 2);
  const auto urls_with = [&](std::vector<wire::AddressFault> faults) {
    fleet.regions["us"].verdict.faults = std::move(faults);
    return share_of("eu-1").shares.at(0).target.urls;
  };
  EXPECT_THAT(urls_with({{"us-1", ""}}), testing::ElementsAre("https://us-2"));
  EXPECT_EQ(urls_with({{"us-1", ""}, {"us-2", ""}}).size(), 2U);
  EXPECT_EQ(urls_with({{"us-1", "shop", wire::AddressFaultState::kFailing}}).size(), 2U);
}

TEST_F(CheckAssignmentTest, AnEdgeThatHasLostIpv6ChecksOnlyIpv4) {
  setup.has_verdicts = true;
  add_edge("eu", 1);
  add_edge("us", 1);
  fleet.edges[0].addresses = {"https://10.0.0.1", "https://[fd00::1]"};
  fleet.edges[1].addresses = {"https://10.0.1.1", "https://[fd01::1]"};
  EXPECT_EQ(share_of("eu-1").shares.at(0).target.urls.size(), 2U);
  fleet.regions["eu"].verdict.faults = {{"fd00::1", "", wire::AddressFaultState::kDead}};
  EXPECT_THAT(share_of("eu-1").shares.at(0).target.urls, testing::ElementsAre("https://10.0.1.1"));
}

TEST_F(CheckAssignmentTest, DrainedAndUnstartedRegionsAreNotChecked) {
  for (const char* region : {"ap", "eu", "sa", "us", "za"}) add_edge(region, 1);
  fleet.regions["ap"].is_drained = true;
  fleet.edges[2].is_draining = true;
  fleet.edges[4].has_joined = false;
  EXPECT_THAT(regions_checked_by("eu-1"), testing::ElementsAre("us"));
  EXPECT_FALSE(share_of("sa-1").is_checker);
}

TEST_F(CheckAssignmentTest, TrialOnLoopbackSkipsDocumentationAddresses) {
  add_edge("eu", 1);
  setup.region_addresses["eu"] = {*SocketAddress::from_ip("192.0.2.1", 0)};
  EXPECT_THAT(share_of("eu-1").shares.at(0).target.urls, testing::ElementsAre("https://192.0.2.1"));
  setup.is_loopback_only = true;
  EXPECT_TRUE(share_of("eu-1").shares.empty());
  EXPECT_EQ(share_of("eu-1").without_address, 200U);
}

struct CheckScheduleTest : testing::Test {
  void assign(const std::shared_ptr<const config::OutsideCheckPlan>& plan) {
    CheckAssignment assignment;
    assignment.shares.push_back({{"us", {"https://us"}}, {}});
    for (std::size_t i = 0; i < plan->hosts.size(); ++i) assignment.shares[0].hosts.push_back(i);
    schedule.assign(plan, assignment, now_ms);
  }
  // Ends every check at once with `kind`. Returns the hosts that were checked.
  std::vector<std::string> run_for(std::int64_t duration_ms, CheckKind kind) {
    std::vector<std::string> hosts;
    for (const std::int64_t end_ms = now_ms + duration_ms; now_ms < end_ms; now_ms += 50) {
      while (const std::optional<CheckSchedule::Check> check = schedule.start_next(now_ms)) {
        hosts.push_back(check->host.host);
        schedule.finish(check->key, {kind, wire::ProblemKind::kNoCertificate, "cause", "https://us"}, now_ms);
      }
    }
    return hosts;
  }

  CheckSchedule schedule;
  std::int64_t now_ms = 1'000'000;
};

TEST_F(CheckScheduleTest, SingleFailureIsNoProblem) {
  assign(numbered_check_plan(1));
  EXPECT_EQ(schedule.totals(), (wire::OutsideCheckTotals{0, 0, 1}));
  run_for(1000, CheckKind::kFailed);
  EXPECT_TRUE(schedule.problems(now_ms).empty());
  run_for(5000, CheckKind::kPassed);
  EXPECT_EQ(schedule.totals(), (wire::OutsideCheckTotals{1, 0, 0}));
}

TEST_F(CheckScheduleTest, InconclusiveCheckIsRepeatedSoonAndThenAtTheInterval) {
  assign(numbered_check_plan(1));
  run_for(50, CheckKind::kInconclusive);
  run_for(1000, CheckKind::kPassed);
  EXPECT_EQ(schedule.totals(), (wire::OutsideCheckTotals{1, 0, 0}));
  run_for(60'000, CheckKind::kInconclusive);
  EXPECT_EQ(run_for(60'000, CheckKind::kInconclusive).size(), 4U);
}

TEST_F(CheckScheduleTest, PassOutlastsAStopButNotInconclusiveChecksWithoutEnd) {
  assign(numbered_check_plan(1));
  run_for(1000, CheckKind::kPassed);
  run_for(60'000, CheckKind::kInconclusive);
  EXPECT_EQ(schedule.totals(), (wire::OutsideCheckTotals{1, 0, 0}));
  run_for(60'000, CheckKind::kInconclusive);
  EXPECT_EQ(schedule.totals(), (wire::OutsideCheckTotals{0, 0, 1}));
}

TEST_F(CheckScheduleTest, FailureIsNamedAfterOneIntervalAndOneConfirmation) {
  assign(numbered_check_plan(1));
  run_for(50, CheckKind::kPassed);
  EXPECT_EQ(run_for(20'000, CheckKind::kFailed).size(), 2U);
  EXPECT_THAT(schedule.problems(now_ms), testing::ElementsAre(wire::ObservedProblem{
                                             "no-certificate", "0", "us", "0.test", "cause", 5050}));
  run_for(15'000, CheckKind::kPassed);
  EXPECT_TRUE(schedule.problems(now_ms).empty());
}

TEST_F(CheckScheduleTest, RateIsCappedAndChangedSiteGoesFirst) {
  const auto plan = numbered_check_plan(10'000);
  assign(plan);
  EXPECT_THAT(run_for(10'000, CheckKind::kPassed).size(),
              testing::AllOf(testing::Ge(99U), testing::Le(101U)));
  const auto changed = std::make_shared<config::OutsideCheckPlan>(*plan);
  ++changed->hosts[9000].site_digest;
  assign(changed);
  EXPECT_THAT(run_for(300, CheckKind::kPassed), testing::Contains("9000.test"));
}

TEST_F(CheckScheduleTest, ManyFailuresStarveNoSiteAndFitIntoAReport) {
  assign(numbered_check_plan(300));
  run_for(120'000, CheckKind::kFailed);
  EXPECT_EQ(schedule.totals().failed, 300U);
  EXPECT_EQ(schedule.problems(now_ms).size(), wire::kMaxReportedProblems);
}

TEST_F(CheckScheduleTest, UnreachableRegionIsOneProblemAndGetsFewChecks) {
  assign(numbered_check_plan(100));
  run_for(6000, CheckKind::kUnreachable);
  const std::vector<wire::ObservedProblem> problems = schedule.problems(now_ms);
  ASSERT_EQ(problems.size(), 1U);
  EXPECT_EQ(problems[0].kind, "region-unreachable");
  EXPECT_EQ(schedule.totals().failed, 100U);
  EXPECT_LE(run_for(30'000, CheckKind::kUnreachable).size(), 7U);
  run_for(30'000, CheckKind::kPassed);
  EXPECT_EQ(schedule.totals(), (wire::OutsideCheckTotals{100, 0, 0}));
}

struct CheckJudgementTest : testing::Test {
  CheckOutcome judge() const { return judge_outside_check(host, seen, circumstances); }
  void refuse_handshake(CertificateFindings::Alert alert) {
    seen.status = 0;
    seen.tls = {.alert = alert};
  }

  static constexpr std::int64_t kNowMs = 1'796'169'600'000;  // 2026-12-02
  config::CheckedHost host{.site = "shop", .host = "shop.com", .server_name = "shop.com"};
  CheckObservation seen{
      .url = "https://10.0.0.1",
      .has_sent_name = true,
      .tls = {.has_certificate = true, .has_server_name = true, .validity = {0, 2 * kNowMs}},
      .status = 200,
      .answer = std::string(wire::kCheckServed)};
  CheckCircumstances circumstances{.wall_ms = kNowMs};
};

TEST_F(CheckJudgementTest, DatesAreNamedButSmallClockSkewPasses) {
  seen.tls.validity.not_before_ms = kNowMs + 600'000;
  EXPECT_EQ(judge().kind, CheckKind::kPassed);
  seen.tls.validity.not_before_ms = kNowMs + 86'400'000;
  EXPECT_EQ(judge().cause, "the certificate of shop.com is not valid before 2026-12-03");
  seen.tls.validity = {0, kNowMs - 1};
  EXPECT_EQ(judge().cause, "the certificate of shop.com expired on 2026-12-01");
}

TEST_F(CheckJudgementTest, UnknownIssuerIsCriticalOnlyWithAConfiguredCa) {
  seen.tls.chain_error = "self-signed certificate";
  EXPECT_EQ(judge().problem, wire::ProblemKind::kCertificateUntrusted);
  circumstances.has_private_acme_ca = true;
  EXPECT_EQ(judge().kind, CheckKind::kPassed);
  circumstances.has_configured_ca = true;
  EXPECT_EQ(judge().problem, wire::ProblemKind::kNoCertificate);
}

TEST_F(CheckJudgementTest, RolloutExcusesAnUnknownHostButNoMissingCertificate) {
  seen.answer = wire::kCheckUnknownHost;
  seen.tls.has_server_name = false;
  EXPECT_EQ(judge().cause, "https://10.0.0.1 has no site for shop.com");
  circumstances.is_rolling_out = true;
  EXPECT_EQ(judge().kind, CheckKind::kInconclusive);
  refuse_handshake(CertificateFindings::Alert::kUnknownName);
  EXPECT_EQ(judge().kind, CheckKind::kInconclusive);
  refuse_handshake(CertificateFindings::Alert::kNoCertificate);
  EXPECT_EQ(judge().cause, "there is no certificate for shop.com");
}

TEST_F(CheckJudgementTest, WildcardFailsOnlyIfTheListenerHasNoCertificateAtAll) {
  host.certificate = CheckedCertificate::kAny;
  refuse_handshake(CertificateFindings::Alert::kNoCertificate);
  EXPECT_EQ(judge().kind, CheckKind::kRetryWithoutName);
  seen.has_sent_name = false;
  EXPECT_EQ(judge().kind, CheckKind::kFailed);
  host.certificate = CheckedCertificate::kOptional;
  EXPECT_EQ(judge().kind, CheckKind::kInconclusive);
}

TEST_F(CheckJudgementTest, RefusalsOfOlderEdgesPass) {
  seen.answer.clear();
  for (const int status : {200, 308, 403, 405, 429}) {
    seen.status = status;
    EXPECT_EQ(judge().kind, CheckKind::kPassed) << status;
  }
  seen.status = 421;
  EXPECT_EQ(judge().kind, CheckKind::kFailed);
  seen.status = 503;
  EXPECT_EQ(judge().kind, CheckKind::kUnreachable);
}

TEST_F(CheckJudgementTest, CheckerWithoutIpv6DoesNotBlameTheRegion) {
  seen = {.url = "https://[2001:db8::1]", .error_text = std::strerror(ENETUNREACH)};
  EXPECT_EQ(judge().kind, CheckKind::kNotSent);
  seen.error_text = std::strerror(ECONNREFUSED);
  EXPECT_EQ(judge().cause, "https://[2001:db8::1] refuses connections");
}

}  // namespace
}  // namespace meridian::edge
