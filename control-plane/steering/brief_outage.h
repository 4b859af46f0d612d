#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "control-plane/steering/snapshot.h"

namespace meridian::control::steering {

// Undoes the failover for a brief outage in which a region's edges restart. Many of the region's clients have
// not even left, and a ramp would put them on the region that restarts next. Also spares a new fleet the
// ramps of regions whose first edges join late.
class BriefOutageTracker {
 public:
  using SharedMap = std::shared_ptr<const SteeringMap>;

  // kUnheard means that none has reported since this node started, so the length of an outage is unknown.
  enum class Edges : std::uint8_t { kNone, kUnheard, kJustStarted, kOther };
  using EdgesByRegion = std::function<Edges(const std::string& region)>;

  // Returns the map from which the next one is computed: `last`, which may be nullptr, or the one from before
  // an outage that has just ended. `request_rate` is what the edges report, because the demand in `now` is an
  // estimate in a new fleet.
  SharedMap choose_previous_map(const SharedMap& last, SteeringSnapshot now, const EdgesByRegion& edges,
                                double request_rate);

 private:
  bool has_fleet_grown(const SteeringSnapshot& now, const EdgesByRegion& edges);

  std::set<std::string> unstarted_;  // regions that have been down since they had no edges
  SharedMap before_outage_;
  std::int64_t outage_ms_ = 0;
};

}  // namespace meridian::control::steering
