#include "control-plane/cluster/edge_reports.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

#include "control-plane/cluster/region_totals.h"

namespace meridian::control {
namespace {

using Presence = EdgeReports::Liveness;
constexpr std::int64_t kWall = 1'800'000'000'000;

wire::EdgeStatusReport report(const std::string& edge, std::uint64_t applied, std::uint64_t requests = 0) {
  wire::EdgeStatusReport report;
  report.edge = edge;
  report.started_ms = 1;
  report.applied_seq = applied;
  report.requests = requests;
  return report;
}
EdgeRecord joined(const std::string& name) {
  EdgeRecord edge;
  edge.name = name;
  edge.serials = {"ab"};
  return edge;
}

class EdgeReportsTest : public testing::Test, protected EdgeReportObserver {
 protected:
  void say(const wire::EdgeStatusReport& report) {
    reports_.record_status_report(report, "192.0.2.1", now_, kWall + now_);
  }
  void on_report(const std::string& edge) override { told_.push_back(edge); }
  EdgeReports reports_{{5000, 2000}};
  std::int64_t now_ = 1'000'000;
  std::vector<std::string> told_;
};

TEST_F(EdgeReportsTest, WhereAnEdgeIs) {
  const EdgeRecord edge = joined("a");
  EXPECT_EQ(reports_.edge_liveness(EdgeRecord(), now_), Presence::kNotJoined);
  EXPECT_EQ(reports_.edge_liveness(edge, now_), Presence::kUnreachable);
  reports_.record_log_position(10, now_);
  say(report("a", 10));
  EXPECT_EQ(reports_.edge_liveness(edge, now_), Presence::kUp);
  // A moment behind is nobody's fault.
  reports_.record_log_position(11, now_ + 100);
  now_ += 2000;
  say(report("a", 10));
  EXPECT_EQ(reports_.edge_liveness(edge, now_), Presence::kUp);
  now_ += 100;
  EXPECT_EQ(reports_.edge_liveness(edge, now_), Presence::kLate);
  say(report("a", 11));
  EXPECT_EQ(reports_.edge_liveness(edge, now_), Presence::kUp);
  EdgeRecord drained = edge;
  drained.draining = true;
  EXPECT_EQ(reports_.edge_liveness(drained, now_), Presence::kDraining);
  now_ += 5001;
  EXPECT_EQ(reports_.edge_liveness(edge, now_), Presence::kUnreachable);
}

TEST_F(EdgeReportsTest, ADelayedFirstReportCausesNoPeak) {
  for (const std::int64_t delay_s : {2, 5, 45}) {
    const std::string edge = "e" + std::to_string(delay_s);
    for (const std::int64_t second : {std::int64_t{0}, delay_s, delay_s + 1}) {
      wire::EdgeStatusReport made = report(edge, 1, static_cast<std::uint64_t>(8 * second));
      made.sent_ms = kWall + 1000 * second;
      now_ += second > delay_s ? 1000 : 20;
      say(made);
      EXPECT_NEAR(reports_.find(edge)->requests_per_s(), second > delay_s ? 8 : 0, 1) << second;
    }
  }
}

TEST_F(EdgeReportsTest, DelayedReportsAndClockStepsHardlyChangeTheRate) {
  constexpr std::int64_t kRate = 8;
  std::mt19937 dice(1);
  for (int round = 0; round < 200; ++round) {
    const std::string edge = "e" + std::to_string(round);
    const std::int64_t gap_s = 5 + static_cast<std::int64_t>(dice() % 100);
    const std::int64_t step_ms = std::array{0, 0, 3'600'000, -3'600'000}[dice() % 4];
    const auto send = [&](std::int64_t second) {
      wire::EdgeStatusReport made = report(edge, 1, static_cast<std::uint64_t>(kRate * second));
      made.sent_ms = kWall + 1000 * second + (second > gap_s + 40 ? step_ms : 0);
      say(made);
    };
    const bool is_overtaken = dice() % 2 == 0;
    for (std::int64_t second = 0; second < gap_s + 60; ++second, now_ += 1000) {
      if (second >= 20 && second < 20 + gap_s) continue;
      if (second == 20 + gap_s && !is_overtaken) send(20);
      send(second);
      if (second == 20 + gap_s && is_overtaken) send(20);
      if (second > 0) {
        ASSERT_NEAR(reports_.find(edge)->requests_per_s(), kRate, 1) << round << " " << second;
      }
    }
  }
}

TEST_F(EdgeReportsTest, NewProcessGetsTimeToReadTheLog) {
  reports_.record_log_position(10, now_);
  wire::EdgeStatusReport behind = report("a", 0);
  for (int process = 0; process < 2; ++process) {
    now_ += 60'000;
    ++behind.started_ms;
    say(behind);
    now_ += 1999;
    say(behind);
    EXPECT_EQ(reports_.edge_liveness(joined("a"), now_), Presence::kUp);
    EXPECT_EQ(reports_.edge_liveness(joined("a"), now_ + 1), Presence::kLate);
  }
}

TEST_F(EdgeReportsTest, WhenAnEntryWasApplied) {
  say(report("a", 10));
  const EdgeReports::EdgeStatus& known = *reports_.find("a");
  EXPECT_TRUE(known.has_applied_entry(10));
  EXPECT_EQ(known.entry_applied_at_ms(10), std::nullopt) << "it may have had that for long";
  now_ += 50;
  say(report("a", 12));
  EXPECT_EQ(known.entry_applied_at_ms(11), kWall + 1'000'050);
  EXPECT_EQ(known.entry_applied_at_ms(12), kWall + 1'000'050);
  EXPECT_EQ(known.entry_applied_at_ms(13), std::nullopt);
  now_ += 50;
  say(report("a", 12));
  EXPECT_EQ(known.entry_applied_at_ms(12), kWall + 1'000'050);
  // What is too old to be remembered is not made up.
  for (std::uint64_t seq = 13; seq < 13 + EdgeReports::kMaxSteps; ++seq) say(report("a", seq));
  EXPECT_EQ(known.entry_applied_at_ms(12), std::nullopt);
  EXPECT_EQ(known.progress.size(), EdgeReports::kMaxSteps);
  // An edge whose disk was an older one has gone back.
  wire::EdgeStatusReport back = report("a", 5);
  back.started_ms = 2;
  say(back);
  EXPECT_FALSE(known.has_applied_entry(12));
  EXPECT_EQ(known.entry_applied_at_ms(5), std::nullopt);
}

TEST_F(EdgeReportsTest, AReportThatWasOvertakenSaysNothing) {
  say(report("a", 10, 100));
  say(report("a", 9, 90));
  EXPECT_EQ(reports_.find("a")->report.applied_seq, 10U);
}

TEST_F(EdgeReportsTest, HitsAddUpAndAreBounded) {
  wire::EdgeStatusReport first = report("a", 10);
  first.purge_hits = {{9, 3}, {10, 1}};
  say(first);
  wire::EdgeStatusReport second = report("a", 10);
  second.purge_hits = {{10, 4}};
  say(second);
  EXPECT_EQ(reports_.find("a")->purged_objects.at(9), 3U);
  EXPECT_EQ(reports_.find("a")->purged_objects.at(10), 4U);
  for (std::uint64_t seq = 100; seq < 100 + EdgeReports::kMaxHits; ++seq) {
    second.purge_hits = {{seq, 1}};
    say(second);
  }
  EXPECT_EQ(reports_.find("a")->purged_objects.size(), EdgeReports::kMaxHits);
  EXPECT_FALSE(reports_.find("a")->purged_objects.contains(10));
}

TEST_F(EdgeReportsTest, RatesAreOfTheLastSeconds) {
  for (int i = 0; i <= 100; ++i, now_ += 1000) {
    wire::EdgeStatusReport said = report("a", 1, 100 * static_cast<std::uint64_t>(i));
    said.hits = i < 50 ? 0 : 90 * static_cast<std::uint64_t>(i - 50);
    said.errors = static_cast<std::uint64_t>(i);
    say(said);
  }
  const EdgeReports::EdgeStatus& known = *reports_.find("a");
  EXPECT_DOUBLE_EQ(*known.hit_ratio(), 0.9);
  EXPECT_DOUBLE_EQ(known.requests_per_s(), 100);
  EXPECT_DOUBLE_EQ(known.errors_per_s(), 1);
  EXPECT_LE(known.samples.size(), 20U);
  // Counts begin anew with the program.
  wire::EdgeStatusReport anew = report("a", 1, 3);
  anew.started_ms = 2;
  say(anew);
  EXPECT_EQ(known.hit_ratio(), std::nullopt);
}

TEST_F(EdgeReportsTest, WhoIsNotOfTheClusterIsForgottenAndObserversAreTold) {
  reports_.add_observer(*this);
  say(report("a", 1));
  say(report("b", 1));
  EXPECT_EQ(told_, (std::vector<std::string>{"a", "b"}));
  reports_.erase_unknown_edges({{"b", joined("b")}});
  EXPECT_EQ(reports_.find("a"), nullptr);
  EXPECT_NE(reports_.find("b"), nullptr);
  reports_.remove_observer(*this);
  say(report("b", 2));
  EXPECT_EQ(told_.size(), 2U);
}

TEST_F(EdgeReportsTest, RegionsAreTheSumOfTheirEdges) {
  Membership::Edges edges;
  const auto add = [&](const std::string& name, const std::string& region) {
    edges[name] = joined(name);
    edges[name].region = region;
  };
  add("a", "eu"), add("b", "eu"), add("c", "eu"), add("d", "us");
  edges["d"].serials.clear();
  reports_.record_log_position(10, now_);
  wire::EdgeStatusReport busy = report("a", 10);
  busy.load_permille = 700;
  say(busy), say(report("b", 9));
  now_ += 2000;
  busy.requests = 200, busy.hits = 150, busy.errors = 2;
  say(busy), say(report("b", 9, 100));
  const auto sums = edge_totals_by_region(edges, reports_, now_);
  ASSERT_EQ(sums.size(), 2U);
  const RegionTotals& eu = sums.at("eu");
  const auto count = [](const RegionTotals& sum, Presence presence) {
    return sum.edges[static_cast<std::size_t>(presence)];
  };
  EXPECT_EQ(count(eu, Presence::kUp), 1U);
  EXPECT_EQ(count(eu, Presence::kLate), 1U);
  EXPECT_EQ(count(eu, Presence::kUnreachable), 1U);
  EXPECT_EQ(eu.min_applied_seq, 9U);
  EXPECT_EQ(eu.highest_load_permille, 700U);
  EXPECT_DOUBLE_EQ(eu.requests_per_s, 150);
  EXPECT_DOUBLE_EQ(eu.hits_per_s, 75);
  EXPECT_DOUBLE_EQ(eu.errors_per_s, 1);
  EXPECT_EQ(count(sums.at("us"), Presence::kNotJoined), 1U);
  EXPECT_FALSE(sums.at("us").min_applied_seq);
}

TEST_F(EdgeReportsTest, ThereAreSoManyRegionsAndNoMore) {
  Membership::Edges edges;
  for (std::size_t i = 0; i < 2 * kMaxRegionSums; ++i) {
    const std::string name = "edge-" + std::to_string(i);
    edges[name] = joined(name);
    edges[name].region = "region-" + std::to_string(i);
  }
  const auto sums = edge_totals_by_region(edges, reports_, now_);
  EXPECT_EQ(sums.size(), kMaxRegionSums + 1);
  EXPECT_EQ(sums.at("other").edges[static_cast<std::size_t>(Presence::kUnreachable)], kMaxRegionSums);
}

}  // namespace
}  // namespace meridian::control
