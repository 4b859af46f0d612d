#include "control-plane/problems/name_server_roster.h"

#include <gtest/gtest.h>

namespace meridian::control {
namespace {

TEST(NameServerRoster, NamesAServerThatNeverReportsWhileAnotherDoes) {
  NameServerRoster roster(5000);
  roster.set_declared({{"ns1", {"192.0.2.1"}}, {"ns2", {"192.0.2.2"}}}, 0);
  const auto subjects_at = [&](std::int64_t now_ms, const std::vector<std::string>& reporting) {
    for (const std::string& ip : reporting) roster.record_heartbeat(ip, {}, now_ms, now_ms);
    std::vector<FleetProblem> problems;
    roster.evaluate(problems, now_ms);
    std::string subjects;
    for (const FleetProblem& problem : problems) subjects += problem.subject;
    return subjects;
  };
  EXPECT_EQ(subjects_at(50'000, {"192.0.2.1"}), "");
  EXPECT_EQ(subjects_at(70'000, {"192.0.2.1"}), "ns2");
  EXPECT_EQ(subjects_at(71'000, {"192.0.2.1", "192.0.2.2"}), "");
}

}  // namespace
}  // namespace meridian::control
