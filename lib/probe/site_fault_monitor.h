#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/health/probed_site.h"
#include "lib/probe/certificate_comparison.h"
#include "lib/probe/missing_site_detector.h"
#include "lib/probe/probed_site_index.h"
#include "lib/probe/site_fault_check.h"

namespace meridian::probe {

// Finds sites that fail at some addresses of one region but work elsewhere. Runs on one event loop.
//
// An address fails for a site if it lacks the site's configuration or certificate, or if a SiteFaultCheck
// finds errors. Only such a check reaches origins, and it runs only after an edge has reported errors, so a
// healthy region causes no origin load.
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
  // Handles an edge's response to a regular health probe. Returns true if the edge's hosts should be fetched
  // again soon, because it lacks a site or will lack the next one.
  bool on_probe_response(const std::string& url, const wire::EdgeHealthHeader& condition,
                         const std::optional<HostFilter>& hosts);
  std::vector<wire::AddressFault> faults() const;

 private:
  // Probe state of one edge URL that has responded to a health probe.
  struct Endpoint {
    MissingSiteDetector missing;
    std::optional<HostFilter> frozen_hosts;               // of an edge that gets no configuration
    std::unique_ptr<CertificateComparison> certificates;  // nullptr for plain HTTP
  };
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
