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
struct FleetNews {
  bool is_drained = false;     // this edge, by `meridian edge drain`
  bool region_drains = false;  // this edge's whole region, by `meridian region drain`
  std::set<std::string> dead;  // regions
  std::map<std::string, std::vector<std::string>> probed;  // by region: urls at which its edges are observed
  bool operator==(const FleetNews&) const = default;
};

struct Wish {
  SocketAddress address;
  config::Preference preference = config::Preference::kNormal;
  bool operator==(const Wish&) const = default;
};

// The addresses that an edge should announce while it serves, and why it does not stand in for a dead region
// although it should. Pure.
struct Wishes {
  std::vector<Wish> all;
  std::vector<std::string> refused;
};
Wishes wishes_of(const config::EdgeConfig& config, const FleetNews& news);

}  // namespace meridian::edge
