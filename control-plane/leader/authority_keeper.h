#pragma once

#include "control-plane/cluster/cluster_authority.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/leadership.h"

namespace meridian::control {

// The leader's duties for the cluster's certificate authorities: makes the first one, announces each new one,
// and drops an old one when all certificates that it has signed have expired. On the log's loop.
class CaRotationController final : private LogObserver {
 public:
  // `life_ms`: how long certificates of edges are valid.
  CaRotationController(EventLoop& loop, ClusterLog& log, LeaderElection& leadership, ClusterCa& authority,
                       std::int64_t life_ms);
  ~CaRotationController();
  CaRotationController(const CaRotationController&) = delete;
  CaRotationController& operator=(const CaRotationController&) = delete;

 private:
  void on_entries(const std::shared_ptr<const ClusterState>&, std::span<const LogEntry>) override {
    reconcile();
  }
  void on_reset(const std::shared_ptr<const ClusterState>&) override { reconcile(); }
  void reconcile();
  void append_entry(std::string kind, std::string payload);
  // The authorities that stay when the expired ones are dropped.
  std::vector<CaRecord> unexpired_cas(const Membership& members) const;

  EventLoop& loop_;
  ClusterLog& log_;
  LeaderElection& leadership_;
  ClusterCa& authority_;
  const std::int64_t life_ms_;
  bool running_ = false;
  Timer timer_;
};

}  // namespace meridian::control
