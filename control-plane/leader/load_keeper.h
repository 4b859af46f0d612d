#pragma once

#include <map>
#include <string>
#include <vector>

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "control-plane/leader/leadership.h"
#include "control-plane/steering/client_load.h"

namespace meridian::control {

// Sums what the edges report of their clients, by area. Every node does, as edges report to all of them.
// While this node leads, it writes the result to the log from time to time, for nodes that start later. On
// the log's loop; owns neither the log nor the reports.
class ClientLoadAggregator final : private ReportObserver {
 public:
  static constexpr std::int64_t kUpdateIntervalMs = 60'000;
  // Between two entries.
  static constexpr std::int64_t kWriteMs = 3'600'000;

  ClientLoadAggregator(EventLoop& loop, ClusterLog& log, const LeaderElection& leadership,
                       EdgeReports& reports);
  ~ClientLoadAggregator();
  ClientLoadAggregator(const ClientLoadAggregator&) = delete;
  ClientLoadAggregator& operator=(const ClientLoadAggregator&) = delete;

  const steering::ClientLoad& load() const { return load_; }
  // How often it has changed.
  std::uint64_t update_count() const { return update_count_; }

 private:
  struct EdgeCounters {
    std::int64_t started_ms = 0;  // of the edge: its counts begin there
    std::map<std::string, wire::AreaTraffic> areas;
  };
  void on_report(const std::string& edge) override;
  void update_load();
  void write_to_log();

  EventLoop& loop_;
  ClusterLog& log_;
  const LeaderElection& leadership_;
  EdgeReports& reports_;
  std::map<std::string, EdgeCounters> counted_;  // by edge that reports, as it was last reported
  steering::ClientLoad load_;
  std::uint64_t update_count_ = 0;
  std::int64_t written_ms_ = 0;
  Timer timer_;
};

}  // namespace meridian::control
