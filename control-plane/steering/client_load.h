#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/steering/snapshot.h"
#include "lib/base/result.h"
#include "lib/wire/area_traffic.h"

namespace meridian::control::steering {

// How many requests come from each area, and the latency from there to each region, as edges have measured
// them. These counts replace the estimate from an area's population.
//
// A load that grows counts after some minutes, and one that falls is remembered for days: a map that fits the
// busiest hour needs no change in a quiet night. In the first day of counting, the estimate counts too, less
// by the hour. A value; the caller gives the time.
class ClientLoad {
 public:
  // Adds what the edges of a region have counted since they were last asked.
  void add_traffic(std::string_view region, std::span<const wire::AreaTraffic> counted);
  // Takes the counts of the time since the last call into account.
  void update_averages(std::int64_t now_ms);

  bool empty() const { return since_ms_ == 0; }
  // Sets the demand of each area, and the measured latencies.
  void apply_to_snapshot(SteeringSnapshot& to) const;

  // As JSON, for a node that continues from this state.
  std::string to_text() const;
  [[nodiscard]] static Result<ClientLoad> parse(std::string_view text);

 private:
  struct AreaLoad {
    double counted = 0;   // requests since the last pass
    double smoothed = 0;  // requests/s
    double held = 0;      // the same, as steering takes it
  };
  struct RttSamples {
    double count = 0;
    double sum_ms = 0;
  };
  std::vector<MeasuredLatency> compute_latencies(const SteeringSnapshot& to) const;

  std::vector<AreaLoad> loads_ = std::vector<AreaLoad>(geo::areas().size());
  std::map<std::string, std::vector<RttSamples>, std::less<>> rtts_;  // by region, and by area
  std::int64_t since_ms_ = 0;  // when the first request was counted; 0: none was
  std::int64_t updated_ms_ = 0;
};

}  // namespace meridian::control::steering
