#pragma once

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/leader_election.h"

namespace meridian::control {

// Implements `steering.failback: manual`: drains each region that fails, so that only an operator brings its
// clients back. Runs on the log's event loop.
class FailbackController {
 public:
  FailbackController(EventLoop& loop, ClusterLog& log, const LeaderElection& leadership)
      : log_(log), leadership_(leadership), timer_(loop, [this] { drain_failed_regions(); }) {}

  void set_manual(bool is_manual) { is_manual ? timer_.arm(1) : timer_.cancel(); }

 private:
  static constexpr std::int64_t kIntervalMs = 200;

  void drain_failed_regions();

  ClusterLog& log_;
  const LeaderElection& leadership_;
  std::size_t appending_ = 0;
  Timer timer_;
};

}  // namespace meridian::control
