#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control-plane/cluster/region_totals.h"
#include "control-plane/leader/health_controller.h"
#include "control-plane/leader/steering_map_controller.h"
#include "control-plane/problems/name_server_roster.h"
#include "control-plane/problems/region_situation.h"

namespace meridian::control {

// Gathers the input of RegionTrafficProblems from the votes, the reports and the logged steering map.
class RegionSituations {
 public:
  RegionSituations(const HealthController& health, const SteeringMapController& maps,
                   const NameServerRoster& name_servers)
      : health_(health), maps_(maps), name_servers_(name_servers) {}

  // `is_restored` is true while the fleet holds a newer state than the log's.
  std::vector<RegionSituation> collect(const ClusterState& state,
                                       const std::map<std::string, RegionTotals>& totals, bool is_restored,
                                       std::int64_t now_ms);

 private:
  void read_map(const ClusterState& state);

  const HealthController& health_;
  const SteeringMapController& maps_;
  const NameServerRoster& name_servers_;
  std::map<std::string, RegionSituation> planned_;  // only the members that come from the map
  std::int64_t next_read_ms_ = 0;
  std::uint64_t read_seq_ = 0;
};

}  // namespace meridian::control
