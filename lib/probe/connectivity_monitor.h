#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/health/address_summary.h"
#include "lib/health/client_arrivals.h"
#include "lib/health/client_evidence.h"
#include "lib/health/ingress_monitor.h"
#include "lib/health/origin_reachability.h"
#include "lib/health/overload_detector.h"
#include "lib/probe/origin_reachability_check.h"

namespace meridian::probe {

// Measures an observer's own network by origins and real clients, so that the fleet can tell whose fault a
// failed probe is. Also infers where the observer is. Runs on the observer's loop.
class ConnectivityMonitor {
 public:
  struct Dependencies {
    EventLoop& loop;
    std::function<std::vector<health::RegionProbeResults>()> probe_results;
    std::function<health::ClientTraffic()> client_traffic;  // optional
    std::function<void()> changed;
    std::function<void()> cut_off;  // called repeatedly while a fault of this observer fails all its probes
  };
  explicit ConnectivityMonitor(Dependencies parts);

  // `own_addresses` may be incomplete or empty.
  void configure(const std::vector<std::string>& origins, std::shared_ptr<Resolver> resolver,
                 std::vector<SocketAddress> own_addresses, const health::HealthCheckRules& rules);
  const wire::ObserverNetwork& network() const { return network_; }
  std::optional<bool> reaches_origin() const { return reaches_origin_; }  // see wire::ObserverHealthReport

  using Regions = std::vector<health::RegionProbeResults>;
  // Returns true if the edge's usual clients arrive, and nothing shows a fault of its network.
  bool serves_clients() const;
  health::Isolation isolation() const { return isolation_; }
  // Returns the family for which this machine seems to have no route.
  health::AddressFamily unusable_family(const Regions& regions) const;
  // Returns the edges that are isolated together with this observer, which therefore hears no other witness,
  // and that know the fault to be theirs.
  // `region` is an element of `regions`.
  std::vector<wire::AddressFault> find_stranded_edges(const health::RegionProbeResults& region,
                                                      const Regions& regions) const;

 private:
  void update();
  void check_origins(bool suspects_large_packets);
  void discount_old_failures(const Regions& regions, wire::ByFamily<wire::Connectivity>& ratings);
  std::optional<std::string> infer_location(const Regions& regions) const;
  wire::ByFamily<wire::Connectivity> rate_by_origins(const Regions& regions) const;

  const Dependencies parts_;
  std::vector<SocketAddress> own_addresses_;
  OriginReachabilityCheck origins_;
  health::ClientEvidence clients_;
  health::ClientArrivals arrivals_;
  health::IngressMonitor ingress_;
  health::OverloadDetector load_;
  health::OriginReachability fetches_;
  wire::ObserverNetwork network_;
  std::optional<bool> reaches_origin_;
  health::Isolation isolation_ = health::Isolation::kNone;
  std::int64_t ticks_ = 0;
  int failures_ = 0;  // regions whose probes fail
  std::int64_t new_failure_tick_ = 0;
  std::int64_t padding_age_ticks_ = 0;  // the age of the newest failure at which padding is next due
  std::int64_t incident_start_tick_ = 0, incident_end_tick_ = 0;
  bool are_failures_own_ = false;  // no probe has failed since this observer was last isolated
  Timer timer_;
};

}  // namespace meridian::probe
