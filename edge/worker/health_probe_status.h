#pragma once

#include <atomic>
#include <cstdint>

#include "edge/sites/failing_site_detector.h"
#include "lib/wire/edge_condition.h"

namespace meridian::edge {

// The state of this edge that its workers report in responses to health probes. Thread-safe.
class HealthProbeStatus {
 public:
  explicit HealthProbeStatus(const SiteSeriesRegistry& series) : failing_(series) {}

  // Sets whether an operator is draining this edge.
  void set_draining(bool is_draining) { is_draining_.store(is_draining, std::memory_order_relaxed); }
  wire::EdgeHealthHeader current_edge_health(std::int64_t now_ms) {
    return {is_draining_.load(std::memory_order_relaxed), failing_.failing_site_host_hashes(now_ms)};
  }

 private:
  std::atomic<bool> is_draining_{false};
  FailingSiteDetector failing_;
};

}  // namespace meridian::edge
