#pragma once

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/leader_election.h"

namespace meridian::control {

// Revokes API tokens that have expired by the leader's clock. Every node refuses their new requests by
// itself; the revocation also ends their streams and frees their names. Runs on the log's event loop.
class TokenExpiryController {
 public:
  TokenExpiryController(EventLoop& loop, ClusterLog& log, const LeaderElection& leadership);

 private:
  static constexpr std::int64_t kCheckIntervalMs = 1000;

  void revoke_next_expired_token();

  EventLoop& loop_;
  ClusterLog& log_;
  const LeaderElection& leadership_;
  Timer timer_;
};

}  // namespace meridian::control
