#pragma once

#include <string>

#include "edge/limits/rate_limit_counters.h"
#include "edge/limits/resource_monitor.h"
#include "edge/server/tiered_cache.h"
#include "edge/sites/site_table.h"
#include "lib/base/logger.h"

namespace meridian::edge {

// The process-wide state that decides whether requests are admitted: rate limit counters and overload state.
// Main thread only; the workers use rate_limit_counters() and resource_monitor(). Outlives the workers.
class AdmissionControlState {
 public:
  // The RAM tier of `cache` shrinks when the process is short of memory.
  AdmissionControlState(EventLoop& main_loop, const config::EdgeConfig& config, TieredCache& cache,
                        Logger logger);

  // Applies the overload settings. If any rate limit is region-wide, sets up the exchange of counts with the
  // region's edges.
  void configure(const SiteTable& sites);

  limits::RateLimitCounters& rate_limit_counters() { return rate_limit_counters_; }
  limits::ResourceMonitor& resource_monitor() { return resource_monitor_; }
  void report_metrics(stats::MetricSink& to) const;

 private:
  const Logger logger_;
  limits::RateLimitCounters rate_limit_counters_;
  limits::ResourceMonitor resource_monitor_;
};

}  // namespace meridian::edge
