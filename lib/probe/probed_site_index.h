#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "lib/health/probed_site.h"

namespace meridian::probe {

// The sites of a fleet and the URLs of its regions. Immutable.
class ProbedSiteIndex {
 public:
  using Sites = std::vector<health::SiteProbeSettings>;
  using Urls = std::map<std::string, std::vector<std::string>>;  // URLs by region

  // `sites` may be nullptr.
  ProbedSiteIndex(std::shared_ptr<const Sites> sites, Urls urls);

  const Sites& sites() const { return *sites_; }
  // Returns the site that has a host with this config::site_host_hash(), or nullptr.
  const health::SiteProbeSettings* find_by_host_hash(std::uint64_t host_hash) const;
  const std::vector<std::uint64_t>& host_hashes() const { return host_hashes_; }
  // Returns a name for SNI that matches the host, or "" if the host is unknown or "*".
  std::string server_name(std::uint64_t host_hash) const;
  // Returns the URLs of the regions that may serve the site, interleaved by region. The URLs of region `last`
  // are at the end.
  std::vector<std::string> urls_serving_site(const health::SiteProbeSettings& site,
                                             const std::string& last) const;

 private:
  const std::shared_ptr<const Sites> sites_;
  const Urls urls_;
  std::vector<std::uint64_t> host_hashes_;
  std::unordered_map<std::uint64_t, const health::SiteProbeSettings*> by_host_hash_;
};

}  // namespace meridian::probe
