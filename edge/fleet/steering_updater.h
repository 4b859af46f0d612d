#pragma once

#include <memory>

#include "edge/fleet/fleet_subscriptions.h"
#include "edge/sites/site_table.h"
#include "edge/worker/worker_pool.h"

namespace meridian::edge {

// Passes the control plane's steering state to the workers: the map of clients to regions, and the draining
// regions and edges. Main thread only.
class SteeringUpdater {
 public:
  SteeringUpdater(FleetSubscriptions& subscriptions, WorkerPool& workers)
      : subscriptions_(subscriptions), workers_(workers) {}

  // Gives the workers the steering map if a site redirects clients to their regions.
  void update_region_redirects(const config::EdgeConfig& config);
  // Warms the cache with the popular responses of draining regions and edges, whose clients are about to move
  // to this edge.
  void update_drain_prefetch(const SiteTable& sites, std::int64_t wall_ms);

 private:
  FleetSubscriptions& subscriptions_;
  WorkerPool& workers_;
  std::shared_ptr<const RegionSteeringState> regions_;  // the steering map last sent to the workers
};

}  // namespace meridian::edge
