#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "lib/wire/report.h"

namespace meridian::edge {

// Per-site request counts that a control node has not received yet. The counts of a lost report are resent
// with the next report. Used on the reporter's event loop.
class UnreportedSiteTraffic {
 public:
  // Interval at which the sites' counters are sampled.
  static constexpr std::int64_t kSampleIntervalMs = 10'000;
  // Returns the cumulative counts of each site since the process started.
  using CountFunction = std::function<std::vector<wire::SiteTraffic>()>;

  // Leaves out what `count` has counted until now.
  explicit UnreportedSiteTraffic(std::int64_t now_ms, const CountFunction& count = nullptr)
      : sampled_ms_(now_ms) {
    if (count != nullptr) sample_totals(count(), now_ms);
    unreported_.clear();
  }

  // Adds pending counts to a report, up to the report's limit. `count` may be nullptr.
  void add_to_report(wire::EdgeStatusReport& report, const CountFunction& count, std::int64_t now_ms);
  // Clears the counts that the last report carried. Call when the control node has accepted that report.
  void on_report_accepted();

 private:
  struct Unreported {
    wire::SiteRequestCounters counts;
    std::int64_t since_ms = 0;
  };
  void sample_totals(const std::vector<wire::SiteTraffic>& totals, std::int64_t now_ms);

  std::map<std::string, wire::SiteRequestCounters> seen_;  // per-site totals at the last sample
  std::map<std::string, Unreported> unreported_;
  std::vector<std::string> sent_;  // the sites in the last report
  std::string last_;               // last site reported; the next report continues after it
  std::int64_t sampled_ms_;
};

}  // namespace meridian::edge
