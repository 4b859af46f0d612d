#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "lib/probe/region_observer.h"

namespace meridian::edge {

// Detects from probe results when this edge reaches other regions again after a network partition. Never
// fires on an edge that probes no region. Used on one thread only.
class PartitionDetector {
 public:
  // Returns true if a network partition has just ended. Call after each round of probes. The edge considers
  // itself partitioned while it reaches fewer than half of the other regions.
  bool check_partition_ended(const std::vector<probe::RegionHealthObserver::RegionStatus>& seen) {
    const auto answer = static_cast<std::size_t>(
        std::count_if(seen.begin(), seen.end(), [](const probe::RegionHealthObserver::RegionStatus& region) {
          // Count a region as reachable if it is not kDead, or if it has answered its latest probe
          // (`is_in_doubt`). The second test is needed because the state lags behind the probes.
          return region.observation.state != wire::RegionHealthState::kDead || region.is_in_doubt;
        }));
    const bool is_cut_off = 2 * answer < seen.size();
    return std::exchange(is_cut_off_, is_cut_off) && !is_cut_off;
  }

 private:
  bool is_cut_off_ = false;
};

}  // namespace meridian::edge
