#pragma once

#include "control-plane/cluster/cluster_ca.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/leader_election.h"

namespace meridian::control {

// Manages the cluster's CAs while this node is the leader: creates the first CA, announces each new CA, and
// removes an old CA once all certificates that it signed have expired. Runs on the log's event loop.
class CaRotationController final : private LogObserver {
 public:
  // `life_ms` is the validity period of edge certificates.
  CaRotationController(EventLoop& loop, ClusterLog& log, LeaderElection& leadership, ClusterCa& cluster_ca,
                       std::int64_t life_ms);
  ~CaRotationController();
  CaRotationController(const CaRotationController&) = delete;
  CaRotationController& operator=(const CaRotationController&) = delete;

 private:
  void on_entries_applied(const std::shared_ptr<const ClusterState>&, std::span<const LogEntry>) override {
    reconcile();
  }
  void on_state_reloaded(const std::shared_ptr<const ClusterState>&) override { reconcile(); }
  void reconcile();
  void append_entry(std::string kind, std::string payload);
  // Returns the CAs that may still have unexpired certificates.
  std::vector<CaRecord> unexpired_cas(const Membership& members) const;

  EventLoop& loop_;
  ClusterLog& log_;
  LeaderElection& leadership_;
  ClusterCa& cluster_ca_;
  const std::int64_t life_ms_;
  bool running_ = false;
  Timer timer_;
};

}  // namespace meridian::control
