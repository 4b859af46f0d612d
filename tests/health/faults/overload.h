#pragma once

#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "tests/health/faults/client_oracle.h"

namespace meridian::faults {

// Draws a fleet without declared capacities, whose demand exceeds the capacity of some or all regions: after
// a surge everywhere, a surge in one region, or the loss of a region.
Schedule draw_overload_schedule(std::uint64_t seed);

// Delays each region by the excess of its load, which follows the DNS answers within one TTL. Also judges the
// answers: the fleet must serve about as many requests as it would if no client of a living region moved.
class LoadModel {
 public:
  // Only tracks the loads, unless the schedule has capacities.
  LoadModel(Schedule& schedule, std::int64_t ttl_ms, Outcome& outcome);
  // Call at each step, with the answers of all name servers.
  void update(std::span<const Answer> answers, std::int64_t now_ms);
  double load_of(HostId edge) const;
  void finish();

 private:
  using ByRegion = std::vector<double>;
  double count_served(const ByRegion& loads, std::int64_t now_ms) const;

  Schedule& schedule_;
  const std::size_t steps_per_ttl_;
  Outcome& outcome_;
  std::deque<std::vector<ByRegion>> shares_;  // for each step of the last TTL, by the clients' home
  ByRegion loads_;
  double served_ = 0, served_unmoved_ = 0, servable_ = 0;
};

}  // namespace meridian::faults
