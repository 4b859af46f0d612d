#pragma once

#include "control-plane/api/server/api_request.h"
#include "control-plane/api/server/work_queue.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/steering_map_controller.h"
#include "control-plane/problems/name_server_roster.h"

namespace meridian::control {

// Serves the steering map, which assigns clients to regions, and drains a region if the others can carry its
// load. Runs on the cluster log's event loop.
class SteeringRoutes final : public RouteHandler {
 public:
  // Before a region is drained, a check computes whether the other regions can absorb its clients. The check
  // runs on `thread`, or on the event loop if `thread` is nullptr.
  SteeringRoutes(ClusterLog& log, const SteeringMapController& maps, BlockingThread* thread)
      : log_(log), maps_(maps), thread_(thread) {}

  void handle(RouteId route, const ApiRequest& request) override;
  void set_roster(const NameServerRoster& roster) { roster_ = &roster; }

 private:
  static constexpr std::size_t kMaxWaiting = 20;

  void get_steering_map(const ApiRequest& request) const;
  void drain_region(const ApiRequest& request);
  void undrain_region(const ApiRequest& request);
  void append_drain_entry(const ApiRequest& request, const wire::RegionDrain& drain);

  ClusterLog& log_;
  const SteeringMapController& maps_;
  BlockingThread* const thread_;
  const NameServerRoster* roster_ = nullptr;
  WorkQueue checks_{kMaxWaiting};
};

}  // namespace meridian::control
