#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "lib/stats/metrics.h"

namespace meridian::control {

// Measures how long the purges that this node has accepted take to the last edge that reports. Most reports
// cost one comparison, because only the edge that is furthest behind can end the wait. On the log's loop.
class PurgeLatencyTracker final : private LogObserver, private ReportObserver {
 public:
  // Purges that are measured at the same time; of a flood the rest is left out.
  static constexpr std::size_t kMaxWaiting = 10'000;

  PurgeLatencyTracker(EventLoop& loop, ClusterLog& log, EdgeReports& reports,
                      stats::ThreadCounters& counters);
  ~PurgeLatencyTracker();
  PurgeLatencyTracker(const PurgeLatencyTracker&) = delete;
  PurgeLatencyTracker& operator=(const PurgeLatencyTracker&) = delete;

 private:
  struct PendingPurge {
    std::uint64_t seq = 0;
    std::int64_t accepted_ms = 0;  // since the Unix epoch
  };
  void on_entries(const std::shared_ptr<const ClusterState>& state,
                  std::span<const LogEntry> entries) override;
  void on_reset(const std::shared_ptr<const ClusterState>& state) override;
  void on_report(const std::string& edge) override;
  void record_completed_purges();

  EventLoop& loop_;
  ClusterLog& log_;
  EdgeReports& reports_;
  stats::ThreadCounters& counters_;
  std::deque<PendingPurge> waiting_;  // the oldest first
  std::string slowest_edge_;          // the edge that is furthest behind; "" while that is not known
};

}  // namespace meridian::control
