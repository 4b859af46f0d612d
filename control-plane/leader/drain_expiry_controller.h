#pragma once

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/leader_election.h"

namespace meridian::control {

// Ends time-limited region drains when they expire by the leader's clock. Runs on the log's event loop.
class DrainExpiryController final : private LogObserver {
 public:
  DrainExpiryController(EventLoop& loop, ClusterLog& log, const LeaderElection& leadership);
  ~DrainExpiryController();
  DrainExpiryController(const DrainExpiryController&) = delete;
  DrainExpiryController& operator=(const DrainExpiryController&) = delete;

 private:
  // Maximum interval between checks, because the leader may change or the wall clock may be adjusted.
  static constexpr std::int64_t kCheckIntervalMs = 1000;

  void on_entries_applied(const std::shared_ptr<const ClusterState>& state,
                          std::span<const LogEntry>) override {
    check_expired_drains(*state);
  }
  void on_state_reloaded(const std::shared_ptr<const ClusterState>& state) override {
    check_expired_drains(*state);
  }
  void check_expired_drains(const ClusterState& state);
  void end_drain(wire::RegionDrain drain);

  EventLoop& loop_;
  ClusterLog& log_;
  const LeaderElection& leadership_;
  bool is_writing_ = false;
  Timer timer_;
};

}  // namespace meridian::control
