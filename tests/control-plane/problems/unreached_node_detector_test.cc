#include "control-plane/problems/unreached_node_detector.h"

#include <gtest/gtest.h>

namespace meridian::control {
namespace {

TEST(UnreachedNodeDetector, NamesEdgesThatMissANodeForLongerThanARestart) {
  wire::EdgeStatusReport complete, partial;
  const wire::EdgeStatusReport without_health;
  complete.health_view.emplace().nodes = 3;
  partial.health_view.emplace().nodes = 1;
  const std::vector<ReportingEdge> edges = {
      {"a", "eu", &complete}, {"b", "eu", &partial}, {"c", "eu", &without_health}};
  UnreachedNodeDetector detector, without_count;
  detector.set_node_count(3);
  for (std::int64_t second = 0; second < 100; ++second) {
    partial.health_view->nodes = second < 60 ? 1 : 3;
    const std::vector<FleetProblem> found = detector.detect(edges, second * 1000);
    ASSERT_EQ(found.size(), second >= 30 && second < 60 ? 1U : 0U) << second;
    for (const FleetProblem& each : found) EXPECT_EQ(each.edge_names, std::vector<std::string>{"b"});
    EXPECT_TRUE(without_count.detect(edges, second * 1000).empty());
  }
}

}  // namespace
}  // namespace meridian::control
