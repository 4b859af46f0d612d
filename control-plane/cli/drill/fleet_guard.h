#pragma once

#include <functional>
#include <string>
#include <vector>

#include "control-plane/cli/drill/drain_lease.h"
#include "control-plane/cli/drill/fleet_line.h"
#include "lib/net/event_loop.h"

namespace meridian::drill {

// Watches a real fleet while a region of it drains, and says why the drain should stop: another region is
// lost or drains too, somebody else has taken over, or the control plane does not answer. On the loop of the
// drill; the line and the lease outlive it.
class FleetGuard {
 public:
  static constexpr std::int64_t kEveryMs = 2000;
  // The control plane counts as lost after this time without an answer.
  static constexpr std::int64_t kMostSilentMs = 10'000;

  struct Handlers {
    std::function<void(const std::vector<RegionSight>&)> on_sight;
    std::function<void(const std::string& why)> on_danger;  // perhaps again and again
  };
  FleetGuard(EventLoop& loop, std::string region, FleetLine& fleet, const DrainLease& lease,
             Handlers handlers);

 private:
  void look_again();
  void take(const Result<std::vector<RegionSight>>& sight);
  std::string danger_to_drain(const std::vector<RegionSight>& sight);

  EventLoop& loop_;
  const std::string region_;
  FleetLine& fleet_;
  const DrainLease& lease_;
  const Handlers handlers_;
  std::int64_t answered_ms_;
  int without_drain_ = 0;  // looks one after the other that did not find the drain
  Timer timer_;
};

}  // namespace meridian::drill
