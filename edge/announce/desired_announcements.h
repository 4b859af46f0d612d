#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "config/announced.h"
#include "config/edge_config.h"
#include "lib/net/address.h"

namespace meridian::edge {

// The control plane state that affects BGP announcements.
struct FleetAnnounceState {
  bool is_drained = false;     // this edge is drained by `meridian edge drain`
  bool region_drains = false;  // this edge's whole region is drained by `meridian region drain`
  std::set<std::string> dead;  // names of the dead regions
  std::map<std::string, std::vector<std::string>> probed;  // region -> URLs at which its edges are probed
  bool operator==(const FleetAnnounceState&) const = default;
};

struct DesiredBgpAnnouncement {
  SocketAddress address;
  config::RoutePreference preference = config::RoutePreference::kNormal;
  bool operator==(const DesiredBgpAnnouncement&) const = default;
};

// The addresses that an edge should announce while serving, and the reasons for any dead region's addresses
// that it cannot take over.
struct DesiredBgpAnnouncements {
  std::vector<DesiredBgpAnnouncement> all;
  std::vector<std::string> refused;
};
DesiredBgpAnnouncements compute_bgp_announcements(const config::EdgeConfig& config,
                                                  const FleetAnnounceState& fleet);

}  // namespace meridian::edge
