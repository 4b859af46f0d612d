#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "lib/health/probed_site.h"
#include "lib/health/site_fault_detector.h"
#include "lib/probe/periodic_prober.h"
#include "lib/wire/verdict.h"

namespace meridian::probe {

// Requests one site at the addresses of a region where it is suspected to fail, and at a reference address,
// to find out whether the failure is local (health::SiteFaultDetector). On one loop.
class SiteFaultCheck {
 public:
  // A suspicion expires after this many probe intervals unless it is confirmed or renewed.
  static constexpr std::int64_t kSuspicionIntervals = 10;

  // `references` are the URLs that may serve the site, best first. `context` must outlive the check.
  SiteFaultCheck(const ProbeContext& context, health::ProbedSite site, std::vector<std::string> references,
                 std::function<void()> changed);
  SiteFaultCheck(const SiteFaultCheck&) = delete;
  SiteFaultCheck& operator=(const SiteFaultCheck&) = delete;

  // Applies a new configuration. Suspected URLs that are not among the references any more are dropped.
  void reconfigure(health::ProbedSite site, std::vector<std::string> references);
  // Marks `url` as suspected of failing for this site, or renews the mark.
  void mark_url_suspect(const std::string& url);
  // Drops expired suspicions. Returns false if none remain.
  bool expire_suspect_urls();

  // Returns true if the site has recently failed at all reference URLs that were tried.
  bool is_failing_everywhere() const;
  // Adds a fault for each address that fails while the reference works.
  void append_address_faults(std::vector<wire::AddressFault>& to) const;

 private:
  struct Suspect {
    health::SiteFaultDetector comparison;
    std::int64_t suspected_ms = 0;
    bool was_direct = false;  // the route of the last request
    std::unique_ptr<PeriodicProber> loop;
  };
  // Returns true once three cache hits in a row show that the site's cache key ignores the query. A single
  // hit may just come from an edge that saw the same request twice.
  bool should_use_random_path() const { return cached_in_a_row_ >= 3; }
  PeriodicProber::Request build_probe_request(const std::string& url, std::int64_t extra_ms) const;
  std::optional<std::string> failure_reason(const PeriodicProber::Response& response);
  bool has_failing_suspect() const;
  void on_suspect_probe_response(Suspect& suspect, const PeriodicProber::Response& response);
  std::optional<PeriodicProber::Request> next_reference_request();
  void on_reference_probe_response(const PeriodicProber::Response& response);
  std::int64_t reference_probe_interval_ms() const;
  void update_fault_states();

  const ProbeContext& context_;
  health::ProbedSite site_;
  const std::function<void()> changed_;
  // Misses go through peers and the shield, and uncacheable requests go to the origin directly. Either route
  // can fail alone, so requests alternate between them, and stay on a route while it fails.
  bool is_direct_ = false;
  unsigned cached_in_a_row_ = 0;  // consecutive cache hits among the successful responses
  std::map<std::string, Suspect> suspects_;
  std::vector<std::string> references_;
  std::size_t reference_ = 0;
  health::ResultHistory reference_results_;
  std::int64_t reference_ms_ = 0;  // duration of the last successful reference request
  PeriodicProber reference_loop_;
};

}  // namespace meridian::probe
