#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "lib/health/probed_site.h"
#include "lib/probe/site_fault_check.h"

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
  // Returns the URLs of the regions that may serve the site, interleaved by region. The URLs of region `last`
  // are at the end.
  std::vector<std::string> urls_serving_site(const health::SiteProbeSettings& site,
                                             const std::string& last) const;

 private:
  const std::shared_ptr<const Sites> sites_;
  const Urls urls_;
  std::unordered_map<std::uint64_t, const health::SiteProbeSettings*> by_host_hash_;
};

// Finds sites that fail at some addresses of one region but work elsewhere. Runs on one event loop.
//
// A site becomes suspect if an edge reports many 5xx responses for it, or if its certificate has expired. A
// SiteFaultCheck then requests the site. Only these checks reach origins, so a healthy region causes no
// origin load.
class SiteFaultMonitor {
 public:
  // Maximum number of sites checked at once. If this many sites all fail at one address, the address is
  // reported as failing for every site.
  static constexpr std::size_t kMaxChecked = wire::EdgeHealthHeader::kMaxSites;

  // `context` must outlive this object. `changed` is called when the result of faults() changes.
  SiteFaultMonitor(const SharedProbeSettings& context, std::string region, std::function<void()> changed);
  SiteFaultMonitor(const SiteFaultMonitor&) = delete;
  SiteFaultMonitor& operator=(const SiteFaultMonitor&) = delete;

  void configure(std::shared_ptr<const ProbedSiteIndex> directory, const std::vector<std::string>& urls);
  // Handles an edge's response to a regular health probe.
  void on_probe_response(const std::string& url, const wire::EdgeHealthHeader& condition);
  std::vector<wire::AddressFault> faults() const;

 private:
  // Probe state of one edge URL that has responded to a health probe.
  struct Endpoint {
    std::size_t next_site = 0;  // index of the next site whose certificate is checked
    std::uint64_t checked_token = 0;
    std::unique_ptr<PeriodicProber> certificates;  // certificate prober; nullptr for plain HTTP
  };
  void start_certificate_probes(const std::string& url, Endpoint& endpoint);
  bool try_free_site_check_slot();
  void mark_site_suspect(std::uint64_t host_hash, const std::string& url);

  const SharedProbeSettings& context_;
  const std::string region_;
  const std::function<void()> changed_;
  std::shared_ptr<const ProbedSiteIndex> directory_;
  std::map<std::string, Endpoint> endpoints_;  // keyed by URL

  // Running checks, keyed by the hash of the site's first host name.
  std::map<std::uint64_t, std::unique_ptr<SiteFaultCheck>> checks_;
  // The time at which each site's check was evicted to make room for another check. Keyed like `checks_`.
  std::map<std::uint64_t, std::int64_t> evicted_ms_;
};

}  // namespace meridian::probe
