#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "control-plane/api/api_request.h"
#include "control-plane/api/findings.h"
#include "control-plane/api/fleet_history.h"
#include "control-plane/api/site_history.h"
#include "control-plane/api/work_queue.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "control-plane/cluster/region_sums.h"
#include "control-plane/leader/health_controller.h"

namespace meridian::control {

struct SiteListing;

// The fleet at a glance. Small however many edges there are, because consoles ask for it all the time. On the
// log's loop.
class OverviewRoutes final : public RouteHandler {
 public:
  // How many edges that are not up are listed.
  static constexpr std::size_t kMaxTroubled = 100;
  static constexpr std::size_t kMaxFindings = 20;

  // `thread` reads the fleet's document; nullptr: the loop does. `silence_ms`: within this time after the
  // start every edge that runs has reported.
  OverviewRoutes(EventLoop& loop, const ClusterLog& log, const EdgeReports& reports, const SiteHistory& sites,
                 const HealthController& health, BlockingThread* thread, std::int64_t silence_ms);

  void handle(RouteId route, const ApiRequest& request) override;

 private:
  // How often findings are computed without a request, so that their start times are known.
  static constexpr std::int64_t kCheckIntervalMs = 2000;

  void show_overview(const ApiRequest& request);
  // Findings, roll-out errors and the sums of regions concern all sites, so they need `is_fleet_wide`.
  ApiResponse build_overview(bool is_fleet_wide);
  using Regions = std::map<std::string, RegionTotals>;
  std::vector<FleetProblem> check_for_problems(const Regions& regions);
  void write_problems(const std::vector<FleetProblem>& found, wire::JsonWriter& to) const;
  void show_history(const ApiRequest& request) const;
  void show_sites(const ApiRequest& request);
  void write_region(const std::string& name, const RegionTotals& sum, wire::JsonWriter& to) const;
  void write_unhealthy_edges(wire::JsonWriter& to) const;

  EventLoop& loop_;
  const ClusterLog& log_;
  const EdgeReports& reports_;
  const SiteHistory& site_history_;
  const HealthController& health_;
  BlockingThread* const thread_;
  const std::int64_t settled_ms_;  // when every running edge has reported to this node
  FleetHistory history_;
  ProblemStartTimes finding_times_;
  Timer check_timer_;
  // The overview of this second and this entry, however many consoles ask.
  ApiResponse cached_;
  std::uint64_t cached_seq_ = 0;
  std::int64_t cached_ms_ = 0;
  // The sites in the newest version of the fleet's document. Read once, however many consoles ask.
  std::shared_ptr<const SiteListing> sites_;
  std::uint64_t sites_version_ = 0;
  WorkQueue reads_{20};
};

}  // namespace meridian::control
