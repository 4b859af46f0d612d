#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

#include "edge/health/fleet_health_tracker.h"
#include "lib/probe/observer_thread.h"
#include "lib/verdicts/edge_verdicts.h"

namespace meridian::edge {

// Gives the evidence of an edge's observer to verdicts::EdgeVerdicts, and its result to the fleet's state.
class FallbackVerdicts {
 public:
  FallbackVerdicts(std::string edge, const probe::ObserverThread& observer, FleetHealthTracker& fleet)
      : edge_(std::move(edge)), observer_(observer), fleet_(fleet) {}

  // Thread-safe.
  void set_probe_interval(std::int64_t interval_ms) { interval_ms_ = interval_ms; }
  // Call several times a second, on the control thread.
  void update(bool hears_leader, std::int64_t now_ms);

 private:
  const std::string edge_;
  const probe::ObserverThread& observer_;
  FleetHealthTracker& fleet_;
  std::atomic<std::int64_t> interval_ms_{1000};
  std::int64_t next_count_ms_ = 0;
  verdicts::EdgeVerdicts verdicts_;
};

}  // namespace meridian::edge
