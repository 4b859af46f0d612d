#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "control-plane/problems/region_situation.h"
#include "lib/anomaly/rate_monitor.h"

namespace meridian::control {

// Notices that resolvers keep getting a region's addresses, and no request follows. That needs no usual rate,
// so it also finds a region that clients have never reached.
class MissingClientsDetector {
 public:
  // `all` includes `region`. The call covers the time of `step`.
  bool update_and_confirm(const RegionSituation& region, const std::vector<RegionSituation>& all,
                          const anomaly::Step& step) {
    if (std::ranges::any_of(all, [](const RegionSituation& each) { return each.rate > 0; }))
      fleet_active_until_ms_ = step.end_ms + kFleetIdleMs;
    // An edge that does not report may have requests.
    const bool is_explained = region.rate > 0 || region.map_share == 0 || !region.is_up || !region.is_serving;
    if (is_explained || step.end_ms > resolved_ms_ + region.ttl_ms + kMaxGapMs) resolved_s_ = 0;
    if (resolved_s_ == 0) first_ms_ = step.end_ms;
    if (region.is_resolved) resolved_ms_ = step.end_ms;
    // While a fleet has no clients at all, only crawlers and monitors may be resolving its names.
    if (region.is_resolved && step.end_ms < fleet_active_until_ms_) resolved_s_ += step.seconds;
    return resolved_s_ >= kMinResolvedSeconds && step.end_ms - first_ms_ >= kMinDurationMs;
  }

 private:
  // A single query counts for two to four seconds.
  static constexpr double kMinResolvedSeconds = 10;
  static constexpr std::int64_t kMinDurationMs = 20'000, kMaxGapMs = 60'000, kFleetIdleMs = 60'000;

  double resolved_s_ = 0;  // the time with answers since the last request
  std::int64_t first_ms_ = 0, resolved_ms_ = 0, fleet_active_until_ms_ = INT64_MIN;
};

}  // namespace meridian::control
