#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "config/derived/announced.h"
#include "config/schema/edge_config.h"
#include "edge/health/fleet_health_tracker.h"
#include "lib/net/address.h"

namespace meridian::edge {

// The control plane state that affects BGP announcements.
struct FleetAnnounceState {
  bool is_drained = false;     // this edge is drained by `meridian edge drain`
  bool region_drains = false;  // this edge's whole region is drained by `meridian region drain`
  std::set<std::string> dead;  // names of the dead regions
  std::map<std::string, std::vector<std::string>> probed;  // region -> URLs at which its edges are probed
  bool is_failing = false;        // true if the observers rank another address above this edge's
  std::set<std::string> failing;  // the regions that fail probes without being dead, and rank below this edge
};

// `self` is this edge's name. A region that the control plane has assigned to it overrides the configured
// one.
FleetAnnounceState derive_announce_state(const config::EdgeConfig& config, const FleetState& fleet,
                                         const std::string& self);

struct DesiredBgpAnnouncement {
  SocketAddress address;
  config::RoutePreference preference = config::RoutePreference::kNormal;
  bool operator==(const DesiredBgpAnnouncement&) const = default;
};

// `all` lists the addresses that this edge should announce over BGP while it serves. `refused` has one
// message for each address of a dead region that this edge cannot take over.
struct DesiredBgpAnnouncements {
  std::vector<DesiredBgpAnnouncement> all;
  std::vector<std::string> refused;
};
DesiredBgpAnnouncements compute_bgp_announcements(const config::EdgeConfig& config,
                                                  const FleetAnnounceState& fleet);

}  // namespace meridian::edge
