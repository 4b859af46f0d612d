#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/schema/edge_config.h"
#include "edge/health/fleet_health_tracker.h"
#include "lib/health/service_rank.h"

// Whether a DNS provider should send clients to this edge's region and, if not, why.
namespace meridian::edge {

enum class HealthStatus : std::uint8_t {
  kServing,
  kLastResort,  // the region is unhealthy, but no other is better, so it fails open
  kNoSites,
  kEdgeDraining,
  kRegionDrained,
  kRegionIll,
  kRegionDead,
  kAddressFailing,
  kSiteFailing,
  kSiteNotAllowed,
};
inline bool is_healthy(HealthStatus status) { return status <= HealthStatus::kLastResort; }
// Returns the response text for a status. The text is public, so it names no region, edge or address.
std::string_view health_status_text(HealthStatus status);

struct HealthStatusQuery {
  const config::SiteConfig* site = nullptr;  // nullptr to query the region as a whole

  // If true, report only on this edge, and ignore whether its region is drained or unhealthy.
  bool is_edge_only = false;

  // The request's Host header and its local IP address. Either may show which of the region's addresses the
  // health checker is testing.
  std::vector<std::string> checked_addresses = {};
  bool is_stopping = false;
};
// Returns the rank of the region's best address, or of the checked one if the query names one.
health::ServiceRank rank_of_region(const config::EdgeConfig& config, const FleetState& fleet,
                                   const std::string& name, const HealthStatusQuery& query);

HealthStatus health_status(const config::EdgeConfig& config, const FleetState& fleet,
                           const HealthStatusQuery& query);

// Returns true if this edge fails the clients of `site` at its `local_address`, and DNS has a better address
// for them. Without a site, only the faults of all sites count.
bool has_failed_over(const config::EdgeConfig& config, const FleetState& fleet,
                     const std::string& local_address, const config::SiteConfig* site);

// Returns true if the verdict on this edge's region has a fault of this site alone.
bool has_site_fault(const config::EdgeConfig& config, const FleetState& fleet, const std::string& site);

// Returns true if the edge has a probed address, and shares none with another edge. Behind a load balancer,
// the withdrawal of an address would also take the clients of the others.
bool has_own_dns_address(const config::EdgeConfig& config, const FleetState& fleet);
// Returns true if that holds, and some other edge could take its clients. Verdicts do not count, because
// in a rolling restart they still name the edge that has just returned.
bool can_withdraw_from_dns(const config::EdgeConfig& config, const FleetState& fleet);
// Returns true if this edge's region has another edge that is neither draining nor stopped.
bool has_other_edge_in_region(const config::EdgeConfig& config, const FleetState& fleet);
// Returns true if another edge serves by the verdicts, so that name servers can do without this one.
bool has_serving_successor(const config::EdgeConfig& config, const FleetState& fleet);

// Returns the host of a URL or an authority, without port and brackets; empty if it is malformed.
std::string_view host_of_url(std::string_view url);

}  // namespace meridian::edge
