#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "config/schema/edge_config.h"
#include "edge/announce/desired_announcements.h"
#include "edge/control/fleet_config_loader.h"
#include "edge/control/fleet_config_tracker.h"
#include "edge/control/steering_map_tracker.h"
#include "edge/health/fleet_health_tracker.h"
#include "edge/peers/region_drain_tracker.h"
#include "lib/base/cancellation.h"
#include "lib/net/loop/event_loop.h"

namespace meridian::edge {

// Carries the control plane's events from the control thread to the main loop, and keeps the latest state. An
// edge without a control plane gets no events and keeps the empty initial state. Main thread only, unless
// noted. Outlives the control thread.
class FleetSubscriptions {
 public:
  // Callbacks for changes of the fleet's state. They run on the main loop, and never after the subscriptions
  // are destroyed.
  struct Callbacks {
    std::function<void()> on_config;            // called when desired_config() has changed
    std::function<void()> on_steering;          // called when region_steering_state() may have changed
    std::function<void()> on_fleet_update;      // called when health() or is_outdated() may have changed
    std::function<void()> on_draining_regions;  // called when draining_regions() has changed
    std::function<void()> on_credentials;  // called when the certificate for peer connections was replaced
  };
  FleetSubscriptions(EventLoop& main_loop, const config::EdgeConfig& config, Callbacks callbacks);
  FleetSubscriptions(const FleetSubscriptions&) = delete;
  FleetSubscriptions& operator=(const FleetSubscriptions&) = delete;

  // Returns the subscribers to register with the control thread.
  std::vector<ControlSubscriber*> subscribers();
  // Schedules the `on_credentials` callback on the main loop. Thread-safe.
  void notify_credentials_changed() { post_to_main_loop(callbacks_.on_credentials); }
  // Records whether the fleet has removed or revoked this edge. Thread-safe.
  void set_expelled(bool is_expelled);
  bool is_expelled() const { return is_expelled_; }

  // Returns the fleet configuration that the control plane has assigned to this edge, or nullptr if none has
  // arrived.
  const std::shared_ptr<const DesiredFleetConfig>& desired_config() const { return desired_config_; }
  // Returns the steering map with the region states, or nullptr if there is no steering map.
  std::shared_ptr<const RegionSteeringState> region_steering_state() { return map_.current_state(); }
  // Returns a flag that is true while a steering map exists. Any thread may read the flag.
  const std::atomic<bool>& has_steering_map() const { return map_.has_map(); }
  // Returns the fleet's health state, which any thread may read.
  const FleetHealthTracker& health() const { return health_; }
  FleetHealthTracker& health() { return health_; }
  // Returns true while a version of the fleet configuration is being rolled out. Thread-safe.
  bool is_rolling_out() const { return config_follower_.is_rolling_out(); }
  // Returns true if the edge has refused a version whose roll-out has finished, or has been expelled.
  bool is_outdated(const FleetConfigStatus& active) const;
  FleetAnnounceState fleet_announce_state(const config::EdgeConfig& config) const;
  const std::set<std::string>& draining_regions() const { return draining_regions_; }

 private:
  void post_to_main_loop(std::function<void()> work);
  void set_desired_config(std::shared_ptr<const DesiredFleetConfig> overlay);

  EventLoop& main_loop_;
  const Callbacks callbacks_;
  CancellationSource cancellation_;
  FleetConfigTracker config_follower_;
  SteeringMapTracker map_;
  FleetHealthTracker health_;
  RegionDrainTracker drain_follower_;
  std::shared_ptr<const DesiredFleetConfig> desired_config_;
  bool is_config_callback_pending_ = false;
  bool is_expelled_ = false;
  std::set<std::string> draining_regions_;
};

}  // namespace meridian::edge
