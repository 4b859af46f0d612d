#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace meridian::health {

// The settings that an observer needs to probe a site.
struct SiteProbeSettings {
  std::string name;
  std::string host;                        // sent as Host and SNI
  std::string path = "/";                  // request path of the probe; may include a query string
  std::vector<std::string> regions;        // regions that may serve the site; empty means all
  std::vector<std::uint64_t> host_hashes;  // hashes of the site's host names, from config::site_host_hash()
  std::vector<std::string> patterns = {};  // the hosts as in the configuration, in the order of their hashes
  bool must_path_succeed = false;          // true if a status of 400 or more from the origin is a failure

  bool may_be_served_from(const std::string& region) const {
    return regions.empty() || std::ranges::find(regions, region) != regions.end();
  }
};

}  // namespace meridian::health
