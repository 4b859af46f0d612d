#include "lib/verdicts/local_health_verdicts.h"

#include <gtest/gtest.h>

namespace meridian::verdicts {
namespace {

TEST(LocalHealthVerdicts, AConfirmedRecoveryOutlastsTheLeadersOldVerdictButNotANewOne) {
  const std::vector<wire::RegionHealthVerdict> leaders = {{"us", wire::RegionHealthState::kDead, {}, 0, {}}};
  const std::vector<ObserverReport> reports = {
      {"ns", "eu", true, false, {{"us", wire::RegionHealthState::kUp, ""}}}};
  const std::vector<std::string> regions = {"eu", "us"};
  LocalHealthVerdicts own;
  own.import_verdicts(leaders, 0);
  own.confirm_recoveries();
  for (int now_ms = 0; now_ms < 10'000; now_ms += 200) own.count_votes(reports, regions, now_ms);
  EXPECT_EQ(own.merge_with_leader_verdicts(leaders, true), leaders);
  own.confirm_recoveries();
  EXPECT_TRUE(own.merge_with_leader_verdicts(leaders, true).empty());
  own.import_verdicts(leaders, 10'000);
  for (int now_ms = 10'000; now_ms < 20'000; now_ms += 200) own.count_votes(reports, regions, now_ms);
  EXPECT_EQ(own.merge_with_leader_verdicts(leaders, true), leaders);
}

TEST(LocalHealthVerdicts, AVerdictThatEndsForLackOfABetterRegionSaysSo) {
  using enum wire::RegionHealthState;
  std::vector<ObserverReport> reports = {
      {"ns", "us", true, false, {{"eu", kDead, "no answer"}, {"us", kUp, ""}}, false},
      {"edge", "us", true, false, {{"eu", kDead, "no answer"}}, true}};
  for (ObserverReport& each : reports) each.connectivity.emplace().fill(wire::Connectivity::kIsolated);
  reports[1].has_lost_fetches = true;
  reports[1].client_ports = {{80, {wire::PathState::kFailing}}};
  const std::vector<std::string> regions = {"eu", "us"};
  LocalHealthVerdicts own;
  own.import_verdicts(std::vector<wire::RegionHealthVerdict>{{"eu", kDead, {}, 0, {}}}, 0);
  for (int now_ms = 0; now_ms < 10'000; now_ms += 200) own.count_votes(reports, regions, now_ms);
  const wire::RegionHealthVerdict verdict = own.merge_with_leader_verdicts({}, false).at(0);
  EXPECT_TRUE(verdict.region == "eu" && verdict.state == kUp && verdict.is_last_resort);
  EXPECT_EQ(wire::parse_verdict(wire::Json::parse(serialize(verdict)).value()).value(), verdict);
  const std::vector<wire::RegionHealthVerdict> earlier = {{"eu", kUp, {}, 0, {}}};
  EXPECT_TRUE(own.merge_with_leader_verdicts(earlier, true).at(0).is_last_resort);
}

TEST(LocalHealthVerdicts, ANameServerThatWasCutOffWithItsRegionAcceptsTheLeadersVerdictOnIt) {
  using enum wire::RegionHealthState;
  const auto make_reports = [](bool is_cut_off, bool is_edge_cut_off) {
    const auto make = [](const std::string& name, bool is_cut) {
      ObserverReport report{name, "us", true, false, {{"eu", is_cut ? kDead : kUp, ""}}, name == "edge"};
      report.connectivity.emplace().fill(is_cut ? wire::Connectivity::kIsolated : wire::Connectivity::kGood);
      return report;
    };
    std::vector reports = {make("ns", is_cut_off), make("edge", is_edge_cut_off)};
    reports.front().observations.push_back({"us", kUp, ""});
    return reports;
  };
  const std::vector<std::string> regions = {"eu", "us"};
  for (const bool is_edge_cut_off : {false, true}) {
    LocalHealthVerdicts own;
    own.count_votes(make_reports(true, is_edge_cut_off), regions, 0);
    own.count_votes(make_reports(false, false), regions, 3000);
    EXPECT_EQ(own.disputes({"us", kDead, {}, 0, {}}), !is_edge_cut_off);
    EXPECT_EQ(own.disputes({"us", kIll, {}, 0, {}}), !is_edge_cut_off);
    EXPECT_EQ(own.disputes({"us", kUp, {}, 0, {}, {{"192.0.2.1", "", wire::AddressFaultState::kDead, ""}}}),
              !is_edge_cut_off);
    EXPECT_TRUE(own.disputes({"eu", kDead, {}, 0, {}}));
    own.count_votes(make_reports(false, false), regions, 20'000);
    EXPECT_TRUE(own.disputes({"us", kDead, {}, 0, {}}));
  }
}

}  // namespace
}  // namespace meridian::verdicts
