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
  static constexpr std::size_t kMaxSteps = 360;

  FleetHistory(EventLoop& loop, const ClusterLog& log, const EdgeReports& reports);

  // Writes an object: when the last step was, and for each step the rates of a region; "": of all together.
  void write_json(std::string_view region, wire::JsonWriter& to) const;
  void add_sample(const std::map<std::string, RegionTotals>& sums, std::int64_t wall_ms);

 private:
  struct Rates {
    float requests = 0, errors = 0, hits = 0;  // a second
  };
  struct Sample {
    std::int64_t wall_ms = 0;
    std::map<std::string, Rates, std::less<>> regions;
  };
  static Rates sum_rates(const Sample& step, std::string_view region);
  void on_sample_timer();

  EventLoop& loop_;
  const ClusterLog& log_;
  const EdgeReports& reports_;
  std::deque<Sample> steps_;  // oldest first
  Timer timer_;
};

}  // namespace meridian::control
