#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "edge/problems/detected_problem.h"
#include "edge/problems/repeated_host_tracker.h"
#include "edge/sites/host_request_counter.h"
#include "edge/sites/site_table.h"

namespace meridian::edge {

// Detects hosts that a configuration change has left without a site, and that users still request. Main
// thread only.
class RemovedHostDetector {
 public:
  static constexpr std::int64_t kRememberMs = 86'400'000;
  static constexpr std::size_t kMaxRemoved = 20'000;

  void record_change(const SiteTable& before, const SiteTable& after, std::int64_t now_ms);
  // `requests` are the requests for unknown hosts since the last call.
  void detect(const SiteTable& sites, const HostRequestCounter::Counts& requests, std::int64_t now_ms,
              DetectedProblems& to);

 private:
  struct Removal {
    std::string site;
    std::int64_t at_ms = 0;
  };
  using Removals = std::map<std::string, Removal, std::less<>>;
  // Returns the most specific removed pattern that matches the host, or nullptr.
  const Removals::value_type* find_removal(const std::string& host, std::int64_t now_ms) const;

  Removals removed_;  // by host_pattern_text()
  RepeatedHostTracker requested_;
};

}  // namespace meridian::edge
