#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "lib/probe/observer.h"

namespace meridian::edge {

// Notices when this edge reaches other regions again after it was cut off, by what it observes. An edge that
// observes none never does. On one thread.
class PartitionDetector {
 public:
  // Takes the regions after each look at them. As in the count of votes, an edge that reaches fewer than half
  // of the others takes itself for the one that is cut off.
  bool check_partition_ended(const std::vector<probe::RegionObserver::RegionStatus>& seen) {
    const auto answer = static_cast<std::size_t>(
        std::count_if(seen.begin(), seen.end(), [](const probe::RegionObserver::RegionStatus& region) {
          // In doubt: the last answer contradicts the state.
          return region.observation.state != wire::RegionState::kDead || region.is_in_doubt;
        }));
    const bool is_cut_off = 2 * answer < seen.size();
    return std::exchange(is_cut_off_, is_cut_off) && !is_cut_off;
  }

 private:
  bool is_cut_off_ = false;
};

}  // namespace meridian::edge
