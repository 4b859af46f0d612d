#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>

#include "control-plane/health/observer_report.h"

namespace meridian::control {

// Remembers the failures that name servers see, and that the edges' probes have refuted. Name servers do not
// hear the edges, so they would act on such a failure as soon as they lost the control plane. The caller
// supplies monotonic time.
class FailureRefutations {
 public:
  // A refutation expires, because the region may since have failed for everybody. This time leaves room for a
  // failover within 30 s.
  static constexpr std::int64_t kLifetimeMs = 15'000;

  // Records the regions about which the name servers' reports show any failure.
  void record_reports(std::span<const ObserverReport> reports, std::int64_t now_ms);
  // Records the regions that served the edges at `at_ms`. This refutes only a failure that is older by
  // `notice_ms`, the time in which the edges would have noticed it.
  void record_served(const std::set<std::string>& regions, std::int64_t at_ms, std::int64_t notice_ms);
  std::set<std::string> refuted_regions(std::int64_t now_ms) const;

 private:
  struct Failure {
    std::int64_t since_ms = 0, refuted_until_ms = 0;
  };
  std::map<std::string, Failure> failures_;  // by region
};

}  // namespace meridian::control
