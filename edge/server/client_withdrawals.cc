#include "edge/server/client_withdrawals.h"

#include "edge/fleet/control_report.h"
#include "edge/health/health_status.h"

namespace meridian::edge {

ClientWithdrawals make_client_withdrawals(EventLoop& loop, const ActiveSites& sites,
                                          FleetSubscriptions& fleet, HealthProbeStatus& status,
                                          const WorkerCounters& counters, const Logger& logger) {
  const auto count_requests = [&] {
    if (status.is_stopping()) return status.requests_while_stopping();
    wire::EdgeStatusReport totals;
    add_request_totals(counters.all_counters(), totals);
    return totals.requests;
  };
  const auto announce = [&] {
    if (!fleet.has_steering_map() || !can_withdraw_from_dns(sites.config(), *fleet.health().state()))
      return false;
    status.mark_stopping();
    return true;
  };
  const auto has_own_address = [&] {
    return fleet.has_steering_map() && has_own_dns_address(sites.config(), *fleet.health().state());
  };
  const auto has_successor = [&] { return has_serving_successor(sites.config(), *fleet.health().state()); };
  const auto count_checks = [&] {
    std::uint64_t checks = 0;
    for (const stats::ThreadCounters* const each : counters.all_counters())
      checks += each->read_cell(stats::kHealthUrlAnswers.first);
    return checks;
  };
  const auto has_other_edge = [&] {
    return has_other_edge_in_region(sites.config(), *fleet.health().state());
  };
  return {std::make_unique<DnsWithdrawal>(DnsWithdrawal::Dependencies{loop, count_requests, announce, logger,
                                                                      has_own_address, has_successor}),
          std::make_unique<BalancerWithdrawal>(BalancerWithdrawal::Dependencies{
              loop, count_checks, [&] { return status.requests_while_stopping(); }, has_other_edge, logger})};
}

}  // namespace meridian::edge
