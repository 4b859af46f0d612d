#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/health/address_summary.h"
#include "lib/health/client_evidence.h"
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
  };
  explicit ConnectivityMonitor(Dependencies parts);

  // `own_addresses` may be incomplete or empty.
  void configure(const std::vector<std::string>& origins, std::shared_ptr<Resolver> resolver,
                 std::vector<SocketAddress> own_addresses, const health::HealthCheckRules& rules);
  const wire::ObserverNetwork& network() const { return network_; }

  using Regions = std::vector<health::RegionProbeResults>;
  // Returns the edges that have lost their egress together with this observer, which therefore hears no other
  // witness. They reach no origin and no region, but other regions still probe them, and so are alive.
  // `region` is an element of `regions`.
  std::vector<wire::AddressFault> find_stranded_edges(const health::RegionProbeResults& region,
                                                      const Regions& regions) const;

 private:
  void update();
  std::optional<std::string> infer_location(const Regions& regions) const;
  wire::ByFamily<wire::Connectivity> assess_connectivity(const Regions& regions) const;

  const Dependencies parts_;
  std::vector<SocketAddress> own_addresses_;
  OriginReachabilityCheck origins_;
  health::ClientEvidence clients_;
  wire::ObserverNetwork network_;
  std::int64_t ticks_ = 0;
  std::int64_t incident_start_tick_ = 0;
  std::int64_t incident_end_tick_ = 0;
  Timer timer_;
};

}  // namespace meridian::probe
