#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "lib/wire/report.h"

namespace meridian::edge {

// The sites' request counts that a control node has not received yet. A lost report loses no counts: the
// numbers come again, with what was counted since. On the loop of the reports.
class PendingSiteCounts {
 public:
  // How often the sites are looked at.
  static constexpr std::int64_t kSampleIntervalMs = 10'000;
  // Returns what was counted for each site since the program's start.
  using CountFunction = std::function<std::vector<wire::SiteTraffic>()>;

  explicit PendingSiteCounts(std::int64_t now_ms) : sampled_ms_(now_ms) {}

  // Adds the pending counts to a report, as many as it may have. `count` may be nullptr.
  void add_to_report(wire::EdgeStatusReport& report, const CountFunction& count, std::int64_t now_ms);
  // The node has taken the last report.
  void on_report_accepted();

 private:
  struct Unreported {
    wire::SiteCounts counts;
    std::int64_t since_ms = 0;
  };
  void sample_totals(const std::vector<wire::SiteTraffic>& totals, std::int64_t now_ms);

  std::map<std::string, wire::SiteCounts> seen_;  // the totals at the last look
  std::map<std::string, Unreported> unreported_;
  std::vector<std::string> sent_;  // the sites in the last report
  std::string last_;               // of them: the next report goes on behind it
  std::int64_t sampled_ms_;
};

}  // namespace meridian::edge
