#include "control-plane/problems/clock_skew_tracker.h"

#include <gmock/gmock.h>

#include "control-plane/problems/name_server_roster.h"

namespace meridian::control {
namespace {

TEST(ClockSkewTracker, NameServersClockIsComparedWithThoseOfMostEdges) {
  constexpr std::int64_t kWallMs = 1'000'000, kAheadMs = 60'000;
  NameServerRoster roster(5000);
  roster.set_declared({{"ns1", {"192.0.2.1"}}, {"ns2", {"192.0.2.2"}}}, 0);
  ClockSkewTracker clocks;
  std::vector<ReportingEdge> edges;
  const auto blamed = [&] {
    for (int i = 0; i < 3; ++i) {
      wire::NameServerReport report;
      report.sent_ms = kWallMs + kAheadMs;
      roster.record_heartbeat("192.0.2.1", report, 0, kWallMs);
      report.sent_ms = kWallMs;
      roster.record_heartbeat("192.0.2.2", report, 0, kWallMs);
      for (const ReportingEdge& edge : edges) clocks.record_offset(edge.name, kAheadMs);
    }
    return clocks.detect_wrong_clocks("control-1", edges, roster.clocks(0));
  };
  const auto is_about = [](const char* machine) { return testing::Field(&FleetProblem::subject, machine); };
  EXPECT_THAT(blamed(), testing::ElementsAre(is_about("ns1")));
  edges = {{"a", "eu", nullptr, kWallMs}, {"b", "eu", nullptr, kWallMs}};
  EXPECT_THAT(blamed(), testing::ElementsAre(is_about("control-1"), is_about("ns2")));
}

TEST(ClockSkewTracker, WithoutEdgesTheNameServersOutvoteTheNode) {
  ClockOffset behind;
  for (int i = 0; i < 3; ++i) behind.record(-34'560'000'000);
  std::vector<ReportingEdge> edges;
  EXPECT_THAT(ClockSkewTracker().detect_wrong_clocks("control-1", edges, {{"ns1", behind}, {"ns2", behind}}),
              testing::ElementsAre(testing::Field(
                  &FleetProblem::cause, "The clock of control-1 is ahead of those of most other machines.")));
}

}  // namespace
}  // namespace meridian::control
