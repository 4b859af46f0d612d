#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "control-plane/cluster/region_sums.h"
#include "lib/net/event_loop.h"
#include "lib/wire/json.h"

namespace meridian::control {

// The last hour of the regions, as the edges have reported it to this node: for a console without Prometheus.
// In memory only, so it begins when the node does. On the log's loop.
class FleetHistory {
 public:
  static constexpr std::int64_t kStepMs = 10'000;
  static constexpr std::size_t kMostSteps = 360;

  FleetHistory(EventLoop& loop, const ClusterLog& log, const EdgeReports& reports);

  // Writes an object: when the last step was, and for each step the rates of a region; "": of all together.
  void write(std::string_view region, wire::JsonWriter& to) const;
  void add(const std::map<std::string, RegionSum>& sums, std::int64_t wall_ms);

 private:
  struct Rates {
    float requests = 0, errors = 0, hits = 0;  // a second
  };
  struct Step {
    std::int64_t wall_ms = 0;
    std::map<std::string, Rates, std::less<>> regions;
  };
  static Rates rates_of(const Step& step, std::string_view region);
  void note();

  EventLoop& loop_;
  const ClusterLog& log_;
  const EdgeReports& reports_;
  std::deque<Step> steps_;  // oldest first
  Timer timer_;
};

}  // namespace meridian::control
