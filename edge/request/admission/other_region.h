#pragma once

#include <string_view>

#include "config/edge_config.h"
#include "edge/control/map_sight.h"
#include "lib/geo/place.h"
#include "lib/net/address.h"

namespace meridian::edge {

// A client as steering sees it.
struct SteeredClient {
  const SocketAddress& address;
  const geo::Place& place;
  geo::AreaId area = 0;  // of the place
};

// The region that steering gives a client of this site, if it is not the region of this edge. "": this edge
// answers, because its region serves some of the client's neighbours, because the other one takes no clients,
// or because the client's location is unknown. Pure; the text belongs to `now` or to the place.
std::string_view redirect_target_region(const SteeredRegions& now, const config::EdgeConfig& edge,
                                        const config::SiteConfig& site, const SteeredClient& client);

}  // namespace meridian::edge
