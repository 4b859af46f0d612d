#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "lib/health/probed_site.h"
#include "lib/health/site_comparison.h"
#include "lib/probe/probe_loop.h"
#include "lib/wire/verdict.h"

namespace meridian::probe {

// Requests one site at the addresses of a region where it is suspected to fail, and at a reference address,
// to find out whether the failure is local (health::SiteComparison). On one loop.
class SiteCheck {
 public:
  // A suspicion that is neither confirmed nor renewed ends after so many probe intervals.
  static constexpr std::int64_t kSuspicionIntervals = 10;

  // `references`: the URLs that may serve the site, best first. `context` outlives the check.
  SiteCheck(const ProbeContext& context, health::ProbedSite site, std::vector<std::string> references,
            std::function<void()> changed);
  SiteCheck(const SiteCheck&) = delete;
  SiteCheck& operator=(const SiteCheck&) = delete;

  // Applies a new configuration. Suspected URLs that are not among the references any more are dropped.
  void use(health::ProbedSite site, std::vector<std::string> references);
  // Begins or renews the suspicion of a URL.
  void suspect(const std::string& url);
  // Drops the suspicions that have ended. Returns false if none is left.
  bool expire();

  // Returns true if the site has lately failed at all references that were tried.
  bool fails_everywhere() const;
  // Adds a fault for each address that fails while the reference works.
  void add_faults(std::vector<wire::AddressFault>& to) const;

 private:
  struct Suspect {
    health::SiteComparison comparison;
    std::int64_t suspected_ms = 0;
    bool was_direct = false;  // the route of the last request
    std::unique_ptr<ProbeLoop> loop;
  };
  // The cache key of the site ignores the query. A single hit may come from an edge that was asked twice.
  bool uses_random_path() const { return cached_in_a_row_ >= 3; }
  ProbeLoop::Request request_to(const std::string& url, std::int64_t extra_ms) const;
  std::optional<std::string> failure_of(const ProbeLoop::Response& response);
  bool has_failing_suspect() const;
  void on_suspect(Suspect& suspect, const ProbeLoop::Response& response);
  std::optional<ProbeLoop::Request> next_reference();
  void on_reference(const ProbeLoop::Response& response);
  std::int64_t reference_pause_ms() const;
  void compare();

  const ProbeContext& context_;
  health::ProbedSite site_;
  const std::function<void()> changed_;
  // Misses go through peers and the shield, and uncacheable requests go to the origin directly. Either route
  // can fail alone, so requests alternate between them, and stay on a route while it fails.
  bool is_direct_ = false;
  unsigned cached_in_a_row_ = 0;  // among the good responses
  std::map<std::string, Suspect> suspects_;
  std::vector<std::string> references_;
  std::size_t reference_ = 0;
  health::ResultHistory reference_results_;
  std::int64_t reference_ms_ = 0;  // the duration of the last good reference request
  ProbeLoop reference_loop_;
};

}  // namespace meridian::probe
