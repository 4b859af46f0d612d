#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "config/announced.h"
#include "config/edge_config.h"
#include "lib/net/address.h"

namespace meridian::edge {

// The state from the control plane that matters for announcements.
struct FleetAnnounceState {
  bool is_drained = false;     // this edge, by `meridian edge drain`
  bool region_drains = false;  // this edge's whole region, by `meridian region drain`
  std::set<std::string> dead;  // regions
  std::map<std::string, std::vector<std::string>> probed;  // by region: urls at which its edges are observed
  bool operator==(const FleetAnnounceState&) const = default;
};

struct DesiredAnnouncement {
  SocketAddress address;
  config::RoutePreference preference = config::RoutePreference::kNormal;
  bool operator==(const DesiredAnnouncement&) const = default;
};

// The addresses that an edge should announce while it serves, and why it does not stand in for a dead region
// although it should. Pure.
struct DesiredAnnouncements {
  std::vector<DesiredAnnouncement> all;
  std::vector<std::string> refused;
};
DesiredAnnouncements compute_announcements(const config::EdgeConfig& config, const FleetAnnounceState& fleet);

}  // namespace meridian::edge
