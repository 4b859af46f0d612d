#pragma once

#include <memory>

#include "edge/fleet/fleet_subscriptions.h"
#include "edge/health/balancer_withdrawal.h"
#include "edge/health/dns_withdrawal.h"
#include "edge/server/active_sites.h"
#include "edge/worker/health_probe_status.h"
#include "edge/worker/worker_counters.h"

namespace meridian::edge {

// The waits of a fleet's stopping edge for those that send clients to it. Both are nullptr outside a fleet.
struct ClientWithdrawals {
  std::unique_ptr<DnsWithdrawal> dns;
  std::unique_ptr<BalancerWithdrawal> balancer;
};

// The arguments must outlive the result.
ClientWithdrawals make_client_withdrawals(EventLoop& loop, const ActiveSites& sites,
                                          FleetSubscriptions& fleet, HealthProbeStatus& status,
                                          const WorkerCounters& counters, const Logger& logger);

}  // namespace meridian::edge
