#pragma once

#include <set>
#include <string>
#include <vector>

#include "config/schema/fleet_config.h"
#include "lib/net/socket/unix_socket.h"

namespace meridian::config {

// Returns the URLs of a few origins, with which an observer can test its own network.
inline std::vector<std::string> reference_origins(const decltype(FleetConfig::sites)& sites) {
  constexpr std::size_t kMaxOrigins = 16;
  std::set<std::string> urls;
  for (const SiteConfig& site : sites) {
    for (const OriginConfig& origin : site.origins) {
      if (urls.size() < kMaxOrigins && unix_socket_path(origin.url).empty()) urls.insert(origin.url);
    }
  }
  return {urls.begin(), urls.end()};
}

}  // namespace meridian::config
