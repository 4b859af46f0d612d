#include "lib/stats/impairment_detector.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string_view>

#include "lib/stats/table.h"

namespace meridian::stats {
namespace {

TEST(ImpairmentDetector, EveryRuleNamesExistingMetrics) {
  for (const ImpairmentRule& rule : impairment_rules()) {
    for (const std::string_view series : {rule.series, rule.other_series})
      EXPECT_TRUE(series.empty() || std::ranges::count(metric_table(), series.substr(0, series.find('/')),
                                                       &MetricDefinition::name) == 1)
          << series;
  }
}

TEST(ImpairmentDetector, LostLinesLastUntilLinesAreWritten) {
  ImpairmentDetector detector;
  const auto count_after = [&detector](double lines, double lost) {
    detector.evaluate(
        {{"meridian_edge_log_lines_total", lines}, {"meridian_edge_log_lines_dropped_total", lost}}, 0);
    return detector.impairments().size();
  };
  EXPECT_EQ(count_after(10, 0), 0U);
  EXPECT_EQ(count_after(20, 10), 1U);
  EXPECT_EQ(count_after(20, 10), 1U);
  EXPECT_EQ(count_after(30, 10), 0U);
}

TEST(ImpairmentDetector, AClientWithoutADescriptorCountsAtOnce) {
  ImpairmentDetector detector;
  detector.evaluate({{"meridian_edge_connections_without_descriptor_total", 1}}, 0);
  ASSERT_EQ(detector.impairments().size(), 1U);
  EXPECT_TRUE(detector.impairments().front()->refuses_clients);
}

TEST(ImpairmentDetector, FailedHandshakesCountWhileTheyOutnumberRequests) {
  ImpairmentDetector detector;
  double all_failed = 0, all_requests = 0;
  std::int64_t now_ms = 0;
  const auto is_reported = [&](int intervals, double failed, double requests) {
    for (; intervals > 0; --intervals) {
      detector.evaluate({{"meridian_edge_tls_handshakes_total/failed", all_failed += failed},
                         {"meridian_edge_requests_total", all_requests += requests}},
                        now_ms += ImpairmentDetector::kIntervalMs);
    }
    return !detector.impairments().empty();
  };
  EXPECT_FALSE(is_reported(10, 5, 0)) << "scanners at an idle edge";
  EXPECT_FALSE(is_reported(10, 500, 5000));
  EXPECT_FALSE(is_reported(1, 500, 0));
  EXPECT_TRUE(is_reported(1, 30, 3));
  EXPECT_FALSE(is_reported(1, 0, 30));
}

TEST(ImpairmentDetector, ReportsFewErrorsForHoursButNoShortOutage) {
  ImpairmentDetector detector;
  double requests = 0, errors = 0;
  std::int64_t now_ms = 0;
  const auto is_ever_reported = [&](int minutes, double share) {
    bool is_reported = false;
    for (int i = 0; i < 4 * minutes; ++i) {
      detector.evaluate({{"meridian_edge_requests_total", requests += 1000},
                         {"meridian_edge_error_answers_total/edge", errors += 1000 * share}},
                        now_ms += ImpairmentDetector::kIntervalMs);
      is_reported = is_reported || !detector.impairments().empty();
    }
    return is_reported;
  };
  EXPECT_FALSE(is_ever_reported(600, 0.0001));
  EXPECT_FALSE(is_ever_reported(5, 1));
  EXPECT_FALSE(is_ever_reported(600, 0));
  EXPECT_TRUE(is_ever_reported(180, 0.001));
  is_ever_reported(20, 0);
  EXPECT_TRUE(detector.impairments().empty());
}

}  // namespace

}  // namespace meridian::stats
