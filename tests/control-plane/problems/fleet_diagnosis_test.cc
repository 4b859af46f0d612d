#include "control-plane/problems/fleet_diagnosis.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "control-plane/problems/address_problems.h"
#include "control-plane/problems/clock_skew_tracker.h"
#include "control-plane/problems/name_server_roster.h"
#include "control-plane/problems/node_problems.h"
#include "control-plane/problems/reported_problems.h"
#include "control-plane/problems/symptom_folder.h"

namespace meridian::control {
namespace {

using Listing = std::vector<std::string>;

Listing listing_of(const std::vector<FleetProblem>& problems) {
  Listing lines;
  for (const FleetProblem& each : problems)
    lines.push_back(std::string(name_of(each.severity)) + " " + each.kind + " " + each.subject);
  return lines;
}

class ProblemListTest : public testing::Test {
 protected:
  static constexpr std::int64_t kWallMs = 1'000'000;

  wire::EdgeStatusReport& add_edge(const std::string& name, const std::string& region,
                                   std::vector<wire::ObservedProblem> problems = {},
                                   std::int64_t ahead_ms = 0) {
    wire::EdgeStatusReport& report = reports_.emplace_back();
    report.sent_ms = kWallMs + ahead_ms;
    report.problems = std::move(problems);
    report.checks = {4, 0, 0};
    edges_.push_back({name, region, &report, kWallMs});
    for (int i = 0; i < 3; ++i) clocks_.record_offset(name, ahead_ms);
    return report;
  }
  void add_node_problem(wire::ProblemKind kind, const std::string& region) {
    own_.push_back(make_fleet_problem(kind, region, "A cause."));
    own_.back().regions = {region};
  }
  void add_site_errors(const std::string& site) {
    FleetProblem& problem = own_.emplace_back(make_fleet_problem(wire::ProblemKind::kSiteErrors, site, ""));
    problem.sites = {site};
    problem.is_caused_by_origin = true;
    problem.comparison = "42 % of the site's requests fail";
  }
  std::vector<FleetProblem> itemized(std::int64_t now_ms = 0) {
    std::vector<FleetProblem> all = own_;
    for (FleetProblem& each : clocks_.detect_wrong_clocks("control-1", edges_))
      all.push_back(std::move(each));
    for (FleetProblem& each : merge_reported_problems(edges_)) all.push_back(std::move(each));
    folder_.fold_symptoms(all, origins_, now_ms);
    sort_fleet_problems(all);
    return all;
  }
  Listing listed(std::int64_t now_ms = 0) { return listing_of(combine_similar_problems(itemized(now_ms))); }

  std::deque<wire::EdgeStatusReport> reports_;
  std::vector<ReportingEdge> edges_;
  std::vector<FleetProblem> own_;
  OriginsBySite origins_;
  ClockSkewTracker clocks_;
  SymptomFolder folder_;
};

TEST_F(ProblemListTest, FaultSeenByManyEdgesAndSitesIsOneProblem) {
  add_edge("fra-1", "eu",
           {{"origin-unreachable", "shop", "", "http://app", "Refused.", 5000},
            {"origin-unreachable", "blog", "", "http://app", "Refused.", 1000}});
  add_edge("nyc-1", "us", {{"origin-unreachable", "shop", "", "http://app", "No route.", 9000}});
  const std::vector<FleetProblem> problems = itemized();
  ASSERT_EQ(problems.size(), 1U);
  EXPECT_EQ(problems[0].detail, "The edge nyc-1 gives another cause: No route.");
  EXPECT_THAT(problems[0].sites, testing::ElementsAre("blog", "shop"));
  EXPECT_THAT(problems[0].regions, testing::ElementsAre("eu", "us"));
  EXPECT_THAT(problems[0].edge_names, testing::ElementsAre("fra-1", "nyc-1"));
  EXPECT_EQ(problems[0].cause, "Refused.");
  EXPECT_EQ(problems[0].began_ms, kWallMs - 9000);
}

TEST_F(ProblemListTest, ErrorRatesAndFailedChecksFoldIntoTheOriginsProblem) {
  add_edge("fra-1", "eu",
           {{"origin-certificate-invalid", "pay", "", "https://app", "Expired.", 0},
            {"origin-certificate-expiring", "pay", "", "https://app", "Soon.", 0},
            {"check-failed", "pay", "us", "pay.test", "Status 502.", 0}});
  add_site_errors("pay");
  add_node_problem(wire::ProblemKind::kRegionErrors, "eu");
  EXPECT_EQ(listed(), Listing{"critical origin-certificate-invalid https://app"});
  EXPECT_EQ(itemized()[0].detail, "42 % of the site's requests fail.");
  add_site_errors("blog");
  EXPECT_EQ(listed().size(), 2U) << "nothing explains the other site's errors";
}

TEST_F(ProblemListTest, SitesBeyondTheReportsLimitFoldByTheirOrigin) {
  add_edge("fra-1", "eu", {{"app-errors", "site-0", "", "http://app", "Status 500.", 0}});
  for (int i = 0; i < 1000; ++i) {
    origins_["site-" + std::to_string(i)] = {"http://app"};
    add_site_errors("site-" + std::to_string(i));
  }
  EXPECT_EQ(listed(), Listing{"critical app-errors http://app"});
  EXPECT_EQ(itemized()[0].sites.size(), 1000U);
}

TEST_F(ProblemListTest, ErrorRateDoesNotReappearRightAfterItsCauseEnds) {
  wire::EdgeStatusReport& report =
      add_edge("fra-1", "eu", {{"app-errors", "shop", "", "http://app", "500.", 0}});
  add_site_errors("shop");
  EXPECT_EQ(listed().size(), 1U);
  report.problems.clear();
  EXPECT_EQ(listed(60'000), Listing{});
  EXPECT_EQ(listed(SymptomFolder::kErrorRateLagMs + 1), Listing{"critical site-errors shop"});
}

TEST_F(ProblemListTest, EdgesThatDifferAboutAnOriginGiveTheMoreSevereProblem) {
  add_edge("fra-1", "eu",
           {{"origin-degraded", "shop", "", "http://app", "Refused.", 0},
            {"origin-degraded", "blog", "", "http://app", "Refused.", 0}});
  EXPECT_EQ(listed(), Listing{"warning origin-degraded http://app"});
  add_edge("nyc-1", "us", {{"origin-unreachable", "shop", "", "http://app", "Refused.", 0}});
  EXPECT_EQ(listed(), Listing{"critical origin-unreachable http://app"});
}

TEST_F(ProblemListTest, DeadRegionExplainsItsSilentEdgesAndFailedChecks) {
  add_edge("nyc-1", "us", {{"region-unreachable", "", "eu", "eu", "Refused.", 0}});
  add_node_problem(wire::ProblemKind::kEdgesUnreachable, "eu");
  EXPECT_EQ(listed(), Listing{"critical edges-gone eu"});
  add_node_problem(wire::ProblemKind::kRegionDead, "eu");
  add_node_problem(wire::ProblemKind::kEdgesUnreachable, "ap");
  EXPECT_EQ(listed(), (Listing{"critical region-dead eu", "warning edges-gone ap"}));
}

TEST_F(ProblemListTest, BadPathFromADeadRegionDoesNotBlameTheOrigin) {
  const wire::ObservedProblem degraded = {"origin-degraded", "", "", "http://app", "Packets are lost.", 0};
  add_edge("fra-1", "eu", {degraded});
  add_node_problem(wire::ProblemKind::kRegionDead, "eu");
  EXPECT_EQ(listed(), Listing{"critical region-dead eu"});
  add_edge("nyc-1", "us", {degraded});
  EXPECT_EQ(listed(), (Listing{"critical region-dead eu", "warning origin-degraded http://app"}));
}

TEST_F(ProblemListTest, OriginThatOnlyADeadRegionMissesIsNotBlamed) {
  const wire::ObservedProblem missed = {"origin-unreachable",    "", "", "http://app",
                                        "Connections time out.", 0};
  add_edge("fra-1", "eu", {missed});
  add_node_problem(wire::ProblemKind::kRegionDead, "eu");
  EXPECT_EQ(listed(), Listing{"critical region-dead eu"});
  add_edge("nyc-1", "us", {missed});
  EXPECT_EQ(listed().size(), 2U);
}

TEST_F(ProblemListTest, AnOriginIsBlamedUnlessAllEdgesThatMissItFailAtAllTheirAddresses) {
  const std::vector<std::string> addresses = {"192.0.2.1", "2001:db8::1", "192.0.2.2", "2001:db8::2"};
  const ProbedFleet fleet{{{"eu", addresses}, {"us", {"198.51.100.1"}}},
                          std::make_shared<const std::vector<health::SiteProbeSettings>>()};
  // Both numbers have one bit for each address or edge.
  for (unsigned failing = 0; failing < 16; ++failing) {
    for (unsigned missing = 1; missing < 4; ++missing) {
      edges_.clear();
      wire::RegionHealthVerdict verdict{"eu", {}, {}, 0, {}};
      bool is_blamed = false;
      for (unsigned i = 0; i < 4; ++i) {
        if ((failing >> i & 1) != 0)
          verdict.faults.push_back({addresses[i], ""});
        else if ((missing >> (i / 2) & 1) != 0)
          is_blamed = true;
      }
      for (std::size_t i = 0; i < 2; ++i) {
        wire::EdgeStatusReport& report = add_edge("fra-" + std::to_string(i), "eu");
        report.health_view.emplace().network.emplace().client_addresses = {addresses[2 * i],
                                                                           addresses[2 * i + 1]};
        if ((missing >> i & 1) != 0)
          report.problems = {{"origin-unreachable", "shop", "", "http://app", "Timeout.", 0}};
      }
      own_ = detect_address_problems(fleet, {{"eu", verdict}}, edges_, false);
      Listing expected;
      if (is_blamed) expected.emplace_back("critical origin-unreachable http://app");
      if (failing != 0) expected.emplace_back("warning address-failing eu");
      EXPECT_EQ(listed(), expected) << failing << ' ' << missing;
    }
  }
}

TEST_F(ProblemListTest, RepairOfARegionOpensNoOtherProblem) {
  add_edge("nyc-1", "us", {{"region-unreachable", "", "eu", "eu", "Refused.", 0}});
  add_edge("fra-1", "eu", {{"origin-unreachable", "shop", "", "http://app", "Timeout.", 0}});
  add_node_problem(wire::ProblemKind::kRegionDead, "eu");
  EXPECT_EQ(listed(), Listing{"critical region-dead eu"});
  own_.clear();
  EXPECT_EQ(listed(SymptomFolder::kRegionLagMs), Listing{});
  EXPECT_EQ(listed(SymptomFolder::kRegionLagMs + 1),
            (Listing{"critical origin-unreachable http://app", "critical region-unreachable eu"}));
}

TEST_F(ProblemListTest, ARegionThatReturnsWithAFailingAddressStaysListed) {
  add_edge("nyc-1", "us", {{"region-unreachable", "", "eu", "eu", "Refused.", 0}});
  add_node_problem(wire::ProblemKind::kRegionDead, "eu");
  EXPECT_EQ(listed(), Listing{"critical region-dead eu"});
  own_.clear();
  add_node_problem(wire::ProblemKind::kAddressFailing, "eu");
  EXPECT_EQ(listed(1000), Listing{"warning address-failing eu"});
  EXPECT_EQ(listed(SymptomFolder::kRegionLagMs + 1), Listing{"critical region-unreachable eu"});
}

TEST_F(ProblemListTest, ALaterCauseDoesNotHideAnOldProblem) {
  add_node_problem(wire::ProblemKind::kCheckFailed, "eu");
  add_node_problem(wire::ProblemKind::kRegionDead, "eu");
  own_.back().since_ms = 60'000;
  EXPECT_EQ(listed().size(), 1U);
  own_.back().since_ms = 600'000;
  EXPECT_EQ(listed().size(), 2U);
}

TEST_F(ProblemListTest, IllnessOutlastsALaterSilenceOfTheEdges) {
  add_node_problem(wire::ProblemKind::kRegionIll, "eu");
  add_node_problem(wire::ProblemKind::kEdgesUnreachable, "eu");
  own_.back().severity = wire::ProblemSeverity::kCritical;
  own_.back().since_ms = 60'000;
  EXPECT_EQ(listed(), Listing{"critical edges-gone eu"});
  own_.pop_back();
  EXPECT_EQ(listed(1000), Listing{"critical region-ill eu"});
}

TEST_F(ProblemListTest, CheckThatFailsForOneObserverIsNoOutage) {
  const wire::ObservedProblem unreachable = {"region-unreachable", "", "eu", "eu", "Timeout.", 0};
  add_edge("fra-1", "eu");
  add_edge("nyc-1", "us", {unreachable});
  EXPECT_EQ(listed(), Listing{"critical region-unreachable eu"}) << "no other edge checks the region";
  wire::EdgeStatusReport& second = add_edge("sin-1", "ap");
  EXPECT_EQ(listed(), Listing{"notice region-unreachable eu"});
  second.problems = {unreachable};
  EXPECT_EQ(listed(), Listing{"critical region-unreachable eu"});
}

TEST_F(ProblemListTest, EdgeWithoutOriginsDoesNotAccuseARegionThatReachesThem) {
  wire::EdgeStatusReport& target = add_edge("fra-1", "eu");
  wire::EdgeStatusReport& checker =
      add_edge("nyc-1", "us", {{"region-unreachable", "", "eu", "eu", "Timeout.", 0}});
  for (const bool does_target_fetch : {false, true}) {
    for (const bool does_checker_fetch : {false, true}) {
      target.health_view = {1000, 1, does_target_fetch, {}};
      checker.health_view = {1000, 1, does_checker_fetch, {}};
      EXPECT_EQ(listed().empty(), does_target_fetch && !does_checker_fetch);
    }
  }
}

TEST_F(ProblemListTest, CheckIsOverruledTogetherWithTheCheckersProbes) {
  wire::EdgeStatusReport report;
  report.problems = {{"region-unreachable", "", "eu", "eu", "Timeout.", 0}};
  for (const bool do_probes_fail : {false, true}) {
    const auto state = do_probes_fail ? wire::RegionHealthState::kDead : wire::RegionHealthState::kUp;
    report.health_view = {1000, 1, std::nullopt, {{"eu", state, ""}}};
    const std::vector<ReportingEdge> edges = {{"nyc-1", "us", &report, 0}};
    EXPECT_EQ(merge_reported_problems(edges, {"eu"}).empty(), do_probes_fail);
    EXPECT_FALSE(merge_reported_problems(edges, {"us"}).empty());
  }
}

TEST_F(ProblemListTest, WrongClockExplainsWhatItsEdgeReports) {
  add_edge("fra-1", "eu",
           {{"no-certificate", "shop", "us", "shop.test", "Expired.", 0},
            {"site-uncacheable", "shop", "", "shop", "Responses are stale at once.", 0}},
           600'000);
  add_edge("nyc-1", "us");
  EXPECT_EQ(listed(), Listing{"warning clock-wrong fra-1"});
  EXPECT_THAT(itemized()[0].detail, testing::StartsWith("The difference is 10 min."));
}

TEST_F(ProblemListTest, WrongClockDoesNotHideCausesWithoutADate) {
  add_edge("fra-1", "eu", {{"site-uncacheable", "shop", "", "shop", "Responses have Set-Cookie.", 0}},
           600'000);
  EXPECT_EQ(listed(), (Listing{"warning clock-wrong fra-1", "warning site-uncacheable shop"}));
}

TEST_F(ProblemListTest, OriginThatEdgesJudgeDifferentlyIsOneProblemOfAllItsSites) {
  add_edge("fra-1", "eu",
           {{"origin-degraded", "shop", "", "http://app", "Refused.", 0},
            {"origin-degraded", "blog", "", "http://app", "Refused.", 0}});
  EXPECT_EQ(listed(), Listing{"warning origin-degraded http://app"});
  add_edge("nyc-1", "us", {{"origin-unreachable", "pay", "", "http://app", "Refused.", 0}});
  add_edge("sin-1", "ap", {{"origin-not-resolved", "wiki", "", "http://app", "No address.", 0}});
  EXPECT_EQ(listed(), Listing{"critical origin-not-resolved http://app"});
  EXPECT_THAT(itemized()[0].sites, testing::ElementsAre("blog", "pay", "shop", "wiki"));
}

TEST_F(ProblemListTest, NodesClockIsWrongIfMostEdgesDisagreeAlike) {
  add_edge("a", "eu", {}, -60'000);
  add_edge("b", "eu", {}, -61'000);
  add_edge("c", "eu", {}, -60'500);
  add_edge("d", "eu", {}, 0);
  EXPECT_EQ(listed(), (Listing{"warning clock-wrong control-1", "warning clock-wrong d"}));
  EXPECT_EQ(itemized()[0].cause, "The clock of control-1 is ahead of those of most edges.");
}

TEST_F(ProblemListTest, DelayedReportIsNoWrongClock) {
  add_edge("a", "eu");
  for (const std::int64_t delay_ms : {9000, 5400, 6100, 7900}) {
    clocks_.record_offset("a", -delay_ms);
    EXPECT_EQ(listed(), Listing{}) << delay_ms;
  }
  for (const std::int64_t delay_ms : {20, 140, 30}) clocks_.record_offset("a", -6000 - delay_ms);
  EXPECT_EQ(listed(), Listing{"warning clock-wrong a"});
}

TEST_F(ProblemListTest, UnknownKindIsListedAsWarning) {
  add_edge("a", "eu", {{"disk-on-fire", "", "", "/dev/sda", "Smoke.", 0}});
  EXPECT_EQ(listed(), Listing{"warning disk-on-fire /dev/sda"});
}

TEST_F(ProblemListTest, SimilarProblemsAreCombinedButEachSiteSeesItsOwn) {
  wire::EdgeStatusReport& report = add_edge("a", "eu");
  for (int i = 0; i < 20; ++i) {
    const std::string site = "s" + std::to_string(i);
    report.problems.push_back({"origin-unreachable", site, "", "http://" + site, "Refused.", 0});
    if (i < 2)
      report.problems.push_back({"no-certificate", site, "", site + ".test", site + ".test has none.", 0});
  }
  EXPECT_EQ(listed(), (Listing{"critical no-certificate s0.test", "critical origin-unreachable http://s0"}));
  const auto is_s7 = [](const std::string& site) { return site == "s7"; };
  EXPECT_EQ(listing_of(limit_diagnosis_to_sites({itemized()}, is_s7, false).problems),
            Listing{"critical origin-unreachable http://s7"});
}

TEST_F(ProblemListTest, SiteTokenIsNotToldOkDuringAnOutageOfTheFleet) {
  add_node_problem(wire::ProblemKind::kRegionDead, "eu");
  const auto any_site = [](const std::string&) { return true; };
  EXPECT_EQ(limit_diagnosis_to_sites({itemized()}, any_site, true).condition(), FleetCondition::kProblems);
  EXPECT_EQ(limit_diagnosis_to_sites({itemized()}, any_site, false).condition(), FleetCondition::kUnknown);
}

TEST_F(ProblemListTest, OnlyPassingChecksAreEvidence) {
  const auto missing = [this] { return describe_missing_evidence(edges_, true); };
  EXPECT_THAT(missing(), testing::HasSubstr("No edge reports"));
  wire::EdgeStatusReport& report = add_edge("a", "eu");
  EXPECT_EQ(missing(), "");
  report.checks = {0, 0, 3};
  EXPECT_THAT(missing(), testing::HasSubstr("no result yet"));
  report.checks = {3, 1, 0};
  EXPECT_THAT(missing(), testing::HasSubstr("have failed"));
  report.checks.reset();
  EXPECT_THAT(missing(), testing::HasSubstr("turned off"));
  EXPECT_THAT(describe_missing_evidence(edges_, false), testing::HasSubstr("no configuration"));
  report.sent_ms = 0;
  EXPECT_THAT(missing(), testing::HasSubstr("release"));
}

class NameServerRosterTest : public testing::Test {
 protected:
  void SetUp() override { roster_.set_declared({{"ns1", {"192.0.2.1"}}, {"ns2", {"192.0.2.2"}}}, 0); }
  void heartbeat(const std::string& host, const std::string& listen, std::int64_t now_ms) {
    roster_.record_heartbeat("10.0.0.1", {host, {listen}, {}}, now_ms, now_ms);
  }
  // Returns the states of the servers, followed by the problems.
  Listing evaluated(std::int64_t now_ms, std::vector<FleetProblem> problems = {}) {
    Listing lines;
    for (const NameServerStatus& server : roster_.evaluate(problems, now_ms))
      lines.push_back(server.name + " " + std::string(name_of(server.state)));
    for (std::string& line : listing_of(problems)) lines.push_back(std::move(line));
    return lines;
  }
  NameServerRoster roster_{5000};
};

TEST_F(NameServerRosterTest, ALocalDrainThatOtherServersLackSaysSo) {
  for (const bool is_everywhere : {false, true}) {
    wire::NameServerReport first{"a", {"192.0.2.1"}, {}}, second{"b", {"192.0.2.2"}, {}};
    first.drains = {{"eu", 0}};
    if (is_everywhere) second.drains = {{"eu", 0}};
    roster_.record_heartbeat("10.0.0.1", first, 0, 0);
    roster_.record_heartbeat("10.0.0.2", second, 0, 0);
    roster_.record_registration("192.0.2.2", 0, 0);
    std::vector<FleetProblem> problems;
    roster_.evaluate(problems, 0);
    ASSERT_EQ(problems.size(), 1U);
    EXPECT_EQ(problems[0].detail.find("meridian region drain eu") == std::string::npos, is_everywhere);
  }
}

TEST_F(NameServerRosterTest, ADoubtNamesTheServersThatTreatTheRegionAsDead) {
  wire::NameServerReport report;
  report.host = "a", report.dead_regions = {"eu"};
  roster_.record_heartbeat("10.0.0.1", report, 0, 0);
  std::vector<FleetProblem> problems;
  for (const char* const region : {"eu", "us"})
    problems.push_back(make_fleet_problem(wire::ProblemKind::kRegionInDoubt, region, "No client moves."));
  roster_.evaluate(problems, 0);
  ASSERT_EQ(problems.size(), 2U);
  EXPECT_THAT(problems[0].detail, testing::HasSubstr("treats it as dead"));
  EXPECT_NE(problems[0].cause, "No client moves.");
  EXPECT_EQ(problems[1].cause + problems[1].detail, "No client moves.");
}

TEST_F(NameServerRosterTest, ADrainIsCommonIfHalfOfTheReportingServersHaveIt) {
  const auto report_drains = [this](const std::string& address, const std::vector<std::string>& drains,
                                    int now_ms) {
    wire::NameServerReport report{"host", {address}, {}};
    for (const std::string& region : drains) report.drains[region] = 0;
    roster_.record_heartbeat(address, report, now_ms, now_ms);
    roster_.record_registration(address, now_ms, now_ms);
  };
  report_drains("192.0.2.1", {"eu", "us"}, 0);
  report_drains("192.0.2.2", {"eu"}, 3000);
  EXPECT_THAT(roster_.common_drains(3000), testing::ElementsAre("eu", "us"));
  report_drains("192.0.2.3", {}, 3000);
  EXPECT_THAT(roster_.common_drains(3000), testing::ElementsAre("eu"));
  EXPECT_THAT(roster_.common_drains(9000), testing::IsEmpty());
}

TEST_F(NameServerRosterTest, ARestoreEndsTheDrainsThatBeganBeforeIt) {
  constexpr std::int64_t kRestoreMs = 5000;
  for (const std::int64_t began_ms : {0, 4999, 5001}) {
    for (const std::int64_t sent_ms : {5002, 900'000}) {
      for (const bool is_restore_known : {false, true}) {
        NameServerRoster roster(1000);
        wire::NameServerReport report{"host", {"192.0.2.1"}, {}};
        report.drains = {{"eu", sent_ms - began_ms}, {"us", sent_ms}};
        report = wire::parse_name_server_report(serialize(report)).value();
        if (!is_restore_known) roster.record_heartbeat("192.0.2.1", report, sent_ms, sent_ms);
        roster.record_restore("eu", kRestoreMs);
        const bool has_ended = began_ms < kRestoreMs;
        EXPECT_EQ(roster.has_local_drain("eu"), !is_restore_known && !has_ended);
        EXPECT_EQ(roster.record_heartbeat("192.0.2.1", report, sent_ms, sent_ms).size(), has_ended ? 1U : 0U);
        EXPECT_EQ(roster.common_drains(sent_ms).contains("eu"), !has_ended);
        EXPECT_TRUE(roster.has_local_drain("us"));
      }
    }
  }
}

TEST_F(NameServerRosterTest, SilentServersAreDeadUntilTheyAreRetired) {
  EXPECT_EQ(evaluated(0), (Listing{"ns1 unknown", "ns2 unknown"}));
  heartbeat("a", "192.0.2.1", 1000);
  roster_.record_registration("192.0.2.2", 9000, 9000);
  EXPECT_EQ(evaluated(9000), (Listing{"ns1 dead", "ns2 up", "warning name-server-dead ns1"}));
  EXPECT_EQ(evaluated(20'000), (Listing{"ns1 dead", "ns2 dead", "critical name-servers-dead "}));
  heartbeat("b", "192.0.2.2", 21'000);
  roster_.set_declared({{"ns2", {"192.0.2.2"}}}, 21'000);
  EXPECT_EQ(evaluated(21'000), Listing{"ns2 up"});
}

TEST_F(NameServerRosterTest, OutsideChecksCountWithoutAndAgainstHeartbeats) {
  heartbeat("a", "192.0.2.1", 1000);
  EXPECT_EQ(evaluated(1000, {make_fleet_problem("name-server-dead", "ns1", "")}),
            (Listing{"ns1 dead", "ns2 unknown", "warning name-server-dead ns1"}));
  EXPECT_EQ(evaluated(9000, {make_fleet_problem("name-server-dead", "ns2", "")}),
            (Listing{"ns1 dead", "ns2 dead", "critical name-servers-dead "}));
  EXPECT_EQ(evaluated(9000, {make_fleet_problem("name-servers-dead", "cdn.test", "")}),
            (Listing{"ns1 dead", "ns2 dead", "critical name-servers-dead "}));
}

TEST_F(NameServerRosterTest, AServerAtAnUndeclaredAddressStaysUpAndIsNamed) {
  heartbeat("a", "192.0.2.9", 1000);
  std::vector problems = {make_fleet_problem("name-servers-dead", "cdn.test", "")};
  EXPECT_EQ(evaluated(1000, problems),
            (Listing{"ns1 dead", "ns2 dead", "a up", "critical name-servers-dead "}));
  roster_.evaluate(problems, 1000);
  EXPECT_TRUE(problems.at(0).next_step().starts_with("`meridian-dns` runs at 10.0.0.1,"));
}

TEST_F(NameServerRosterTest, AServerWithOneDeadAddressStaysUp) {
  heartbeat("a", "192.0.2.1", 1000);
  EXPECT_EQ(evaluated(1000, {make_fleet_problem("name-server-dead", "192.0.2.1:53", "")}),
            (Listing{"ns1 up", "ns2 unknown", "warning name-server-dead 192.0.2.1:53"}));
}

TEST_F(NameServerRosterTest, ReplacedProcessBehindNatIsForgotten) {
  heartbeat("pod-a", "0.0.0.0", 1000);
  heartbeat("pod-b", "0.0.0.0", 9000);
  EXPECT_EQ(evaluated(9000), (Listing{"ns1 unknown", "ns2 unknown", "pod-a dead", "pod-b up",
                                      "warning name-server-dead pod-a"}));
  heartbeat("pod-c", "0.0.0.0", 9000);
  EXPECT_EQ(evaluated(9000), (Listing{"ns1 unknown", "ns2 unknown", "pod-b up", "pod-c up"}));
}

TEST(NameServerReportText, RoundTripsAndRejectsMalformedMembers) {
  wire::NameServerReport report = {"ns-fra", {"192.0.2.1", "::1"}, {{"/a.mmdb", "Old."}}};
  report.ramps = {{{"eu", 1000}, {"us", 2000}}};
  report.dead_regions = report.resolved_regions = {"ap", "sa"};
  const auto read = wire::parse_name_server_report(serialize(report));
  EXPECT_TRUE(read && *read == report);
  EXPECT_TRUE(wire::parse_name_server_report(R"({"host":"a","listen":[],"later":1})"));
  for (const char* const text : {"[]", R"({"host":"a"})", R"({"host":"a","listen":[1]})",
                                 R"({"host":"a","listen":[],"ramps":[{"region":"eu"}]})",
                                 R"({"host":"a","listen":[],"resolved_regions":["a b"]})",
                                 R"({"host":"a","listen":[],"old_geo_files":[1]})"})
    EXPECT_FALSE(wire::parse_name_server_report(text)) << text;
}

}  // namespace
}  // namespace meridian::control
