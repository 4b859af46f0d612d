#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>

#include "edge/sites/site_metric_series.h"
#include "edge/sites/site_table.h"
#include "lib/stats/registry.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// Reports the metrics of sites and their origins. Origin counters are accumulated here to stay monotonic,
// because a reload may recreate an origin's state or move its site to another series. Main thread only.
class SiteMetrics {
 public:
  // Switches to a new site table.
  void set_site_table(std::shared_ptr<const SiteTable> table);
  void report_metrics(stats::MetricSink& to);

 private:
  // An origin server's counter values at the last collection. The next collection adds only the increase
  // since then to `totals`.
  struct TargetSnapshot {
    std::shared_ptr<const upstream::TargetCounters> counters;
    upstream::TargetCountersSnapshot counts;
    std::uint64_t probes = 0, failed_probes = 0;
    std::shared_ptr<SiteMetricSeries> series;
    std::shared_ptr<OriginTotals> totals;
    std::uint64_t round = 0;
  };
  // Adds the increase of each origin's counters since the last call to its totals. Invokes the callback
  // `then(site, origin_servers)` for each site.
  template <class Then>
  void accumulate_origin_counters(const Then& then);
  void accumulate_origin_server(const upstream::TargetStateSnapshot& target,
                                const std::shared_ptr<SiteMetricSeries>& series);

  std::shared_ptr<const SiteTable> table_;
  std::unordered_map<const upstream::TargetCounters*, TargetSnapshot> snapshots_;
  std::uint64_t round_ = 0;
};

}  // namespace meridian::edge
