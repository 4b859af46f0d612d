#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>

#include "edge/sites/site_series.h"
#include "edge/sites/site_table.h"
#include "lib/stats/registry.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// Reports the metrics of the sites and their origins. The origins' counts are added up here: a reload may
// make an origin's state anew or move its site to another series, and no number that was shown may go back
// then. On the main thread.
class SiteMetrics {
 public:
  // The sites in force from now on.
  void set_site_table(std::shared_ptr<const SiteTable> table);
  void report(stats::MetricSink& to);

 private:
  // A target as it was when its counts were last added to the totals of its series.
  struct TargetSnapshot {
    std::shared_ptr<const upstream::TargetCounters> counters;
    upstream::TargetCounts counts;
    std::uint64_t probes = 0, failed_probes = 0;
    std::shared_ptr<SiteMetricSeries> series;
    std::shared_ptr<OriginTotals> totals;
    std::uint64_t round = 0;
  };
  // Adds up what has been counted since the last call; `then` gets each site with its targets.
  template <class Then>
  void accumulate_all(const Then& then);
  void accumulate_target(const upstream::TargetState& target,
                         const std::shared_ptr<SiteMetricSeries>& series);

  std::shared_ptr<const SiteTable> table_;
  std::unordered_map<const upstream::TargetCounters*, TargetSnapshot> snapshots_;
  std::uint64_t round_ = 0;
};

}  // namespace meridian::edge
