#pragma once

#include "control-plane/api/server/api_request.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "control-plane/leader/health_controller.h"
#include "control-plane/leader/steering_map_controller.h"
#include "control-plane/problems/name_server_roster.h"

namespace meridian::control {

// Serves the region health routes: the current verdict with its evidence, and this node's current vote count.
class RegionRoutes final : public RouteHandler {
 public:
  RegionRoutes(const EventLoop& loop, const ClusterLog& log, const HealthController& health,
               const EdgeReports& reports, const SteeringMapController& maps)
      : loop_(loop), log_(log), health_(health), reports_(reports), maps_(maps) {}

  void set_roster(const NameServerRoster& roster) { roster_ = &roster; }
  void handle(RouteId route, const ApiRequest& request) override;

 private:
  void write_region_health(const RegionHealth& region, double requests_per_s, wire::JsonWriter& to);
  void write_ramp(const std::string& region, wire::JsonWriter& to);

  const EventLoop& loop_;
  const ClusterLog& log_;
  const HealthController& health_;
  const EdgeReports& reports_;
  const SteeringMapController& maps_;
  const NameServerRoster* roster_ = nullptr;
  // The logged map that was last parsed, and its regions.
  std::shared_ptr<const std::string> map_text_;
  std::vector<steering::SteeringMap::Region> map_regions_;
};

}  // namespace meridian::control
