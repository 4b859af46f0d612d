#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <string>

#include "lib/stats/table.h"
#include "tests/base/source_dir.h"

// The alerts for Prometheus speak of metrics that exist, and each has its place in a runbook. What sets them
// off is in tests/prometheus.
namespace meridian::docs {
namespace {

std::string text_of_source(const std::string& path) {
  std::ifstream file(meridian::test::source_dir() + "/" + path);
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

std::set<std::string> all_of(const std::string& text, const char* pattern) {
  const std::regex wanted(pattern);
  std::set<std::string> found;
  for (std::sregex_iterator at(text.begin(), text.end(), wanted), end; at != end; ++at)
    found.insert((*at)[1].str());
  return found;
}

class Alerts : public testing::TestWithParam<const char*> {
 protected:
  std::string rules() const {
    return text_of_source(std::string("deploy/prometheus/") + GetParam() + ".yaml");
  }
  std::string runbook() const { return text_of_source(std::string("docs/runbooks/") + GetParam() + ".md"); }
};

TEST_P(Alerts, NameMetricsThatExist) {
  std::set<std::string> known;
  for (const stats::MetricDefinition& row : stats::metric_table()) {
    known.emplace(row.name);
    if (row.type != stats::MetricType::kHistogram) continue;
    for (const char* part : {"_bucket", "_count", "_sum"}) known.insert(std::string(row.name) + part);
  }
  const std::set<std::string> named = all_of(rules() + runbook(), "\\b((?:meridian|process)_[a-z_]+)\\b");
  EXPECT_FALSE(named.empty());
  for (const std::string& name : named) EXPECT_TRUE(known.contains(name)) << name;
}

TEST_P(Alerts, HaveARunbook) {
  const std::set<std::string> alerts = all_of(rules(), "alert: (\\w+)");
  EXPECT_FALSE(alerts.empty());
  EXPECT_EQ(alerts, all_of(runbook(), "\n## (\\w+)\n"));
  const std::string tests = text_of_source(std::string("tests/prometheus/") + GetParam() + "_test.yaml");
  EXPECT_EQ(alerts, all_of(tests, "alertname=\"(\\w+)\""));
}

INSTANTIATE_TEST_SUITE_P(Files, Alerts, testing::Values("edges", "fleet"));

}  // namespace
}  // namespace meridian::docs
