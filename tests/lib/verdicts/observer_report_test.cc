#include "lib/verdicts/observer_report.h"

#include <gmock/gmock.h>

namespace meridian::verdicts {
namespace {

std::vector<wire::RelayedReport> relayed_with_ages(std::uint64_t first_ms, std::uint64_t second_ms) {
  const wire::ObserverHealthReport view{1000, 1, true, {}};
  return {{"eu-1", "eu", view, true, first_ms}, {"ns1", "us", view, false, second_ms}};
}

TEST(RelayedReports, SurviveTheWireFormat) {
  std::string text;
  wire::JsonWriter writer(text);
  write_relayed_reports(relayed_with_ages(0, 900), writer.begin_object());
  writer.end_object();
  EXPECT_EQ(wire::read_relayed_reports(*wire::Json::parse(text)), relayed_with_ages(0, 900));
  EXPECT_EQ(wire::read_relayed_reports(*wire::Json::parse(R"({"revision":1})")), std::nullopt);
  EXPECT_EQ(wire::read_relayed_reports(*wire::Json::parse(R"({"reports":[{}]})")), std::nullopt);
}

TEST(RelayedReports, BecomeLateAndExpireTogether) {
  for (const auto& [delay_ms, timely, late] :
       {std::tuple(1000, 2, 0), std::tuple(1400, 0, 2), std::tuple(3400, 0, 0)}) {
    std::vector<ObserverReport> reports;
    append_relayed_reports(relayed_with_ages(0, 900), delay_ms, reports);
    EXPECT_EQ(std::ranges::count(reports, false, &ObserverReport::is_late), timely);
    EXPECT_EQ(std::ranges::count(reports, true, &ObserverReport::is_late), late);
  }
}

TEST(RelayedReports, AnObserverThatIsHeardTwiceCountsOnceWithItsNewestReport) {
  std::vector<ObserverReport> reports;
  append_relayed_reports(relayed_with_ages(2000, 100), 0, reports);
  append_relayed_reports(relayed_with_ages(300, 900), 0, reports);
  merge_reports_by_observer(reports);
  EXPECT_THAT(reports, testing::ElementsAre(testing::Field(&ObserverReport::age_ms, 300),
                                            testing::Field(&ObserverReport::age_ms, 100)));
}

}  // namespace
}  // namespace meridian::verdicts
