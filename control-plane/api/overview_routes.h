#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "control-plane/api/api_request.h"
#include "control-plane/api/fleet_history.h"
#include "control-plane/api/fleet_problems.h"
#include "control-plane/api/site_history.h"
#include "control-plane/api/work_queue.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "control-plane/cluster/region_totals.h"
#include "control-plane/leader/health_controller.h"

namespace meridian::control {

struct SiteListing;

// Serves a summary of the fleet. Its size is bounded regardless of the number of edges, because consoles poll
// it. Runs on the cluster log's event loop.
class OverviewRoutes final : public RouteHandler {
 public:
  // Maximum number of unreachable or lagging edges to list.
  static constexpr std::size_t kMaxTroubled = 100;
  static constexpr std::size_t kMaxFindings = 20;

  // `thread` parses the fleet configuration; if nullptr, the event loop does. Every running edge is expected
  // to report within `silence_ms` of startup.
  OverviewRoutes(EventLoop& loop, const ClusterLog& log, const EdgeReports& reports,
                 const SiteTrafficHistory& sites, const HealthController& health, BlockingThread* thread,
                 std::int64_t silence_ms);

  void handle(RouteId route, const ApiRequest& request) override;

 private:
  // Interval of background problem detection, which records when each problem began.
  static constexpr std::int64_t kCheckIntervalMs = 2000;

  void get_overview(const ApiRequest& request);
  // Builds the overview response. Problems, rollout errors and region totals cover all sites, so they are
  // included only if `is_fleet_wide`.
  ApiResponse build_overview(bool is_fleet_wide);
  using Regions = std::map<std::string, RegionTotals>;
  std::vector<FleetProblem> check_for_problems(const Regions& regions);
  void write_problems_json(const std::vector<FleetProblem>& found, wire::JsonWriter& to) const;
  void get_traffic_history(const ApiRequest& request) const;
  void list_sites(const ApiRequest& request);
  void write_region_json(const std::string& name, const RegionTotals& sum, wire::JsonWriter& to) const;
  void write_unhealthy_edges_json(wire::JsonWriter& to) const;

  EventLoop& loop_;
  const ClusterLog& log_;
  const EdgeReports& reports_;
  const SiteTrafficHistory& site_history_;
  const HealthController& health_;
  BlockingThread* const thread_;
  // End of the startup grace period, by which every running edge should have reported.
  const std::int64_t settled_ms_;
  FleetTrafficHistory history_;
  ProblemStartTimes finding_times_;
  Timer check_timer_;
  // Cached overview, shared by all consoles. Valid for one second, or until the log advances.
  ApiResponse cached_;
  std::uint64_t cached_seq_ = 0;
  std::int64_t cached_ms_ = 0;
  // Cached list of the sites in the newest fleet configuration, shared by all consoles.
  std::shared_ptr<const SiteListing> sites_;
  std::uint64_t sites_version_ = 0;
  WorkQueue reads_{20};
};

}  // namespace meridian::control
