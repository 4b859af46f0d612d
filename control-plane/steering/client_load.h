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

// The request rate from each geographic area, and the RTT from there to each region, as measured by edges.
// The caller supplies the time.
//
// These measurements replace an estimate based on the area's population. The estimate fades out during the
// first day.
//
// Rising load takes effect within minutes, while falling load decays over days. The assignment of clients to
// regions thus stays sized for the peak hour, and need not change at night.
class ClientLoad {
 public:
  // Adds the traffic that a region's edges have counted since their previous reports.
  void add_traffic(std::string_view region, std::span<const wire::AreaTraffic> counted);
  // Folds the counts added since the last call into the moving averages.
  void update_averages(std::int64_t now_ms);

  bool empty() const { return since_ms_ == 0; }
  // Writes each area's demand and the measured latencies into the snapshot.
  void apply_to_snapshot(SteeringSnapshot& to) const;

  // Serializes the state as JSON, so that another node can continue from it.
  std::string to_text() const;
  [[nodiscard]] static Result<ClientLoad> parse(std::string_view text);

 private:
  struct AreaLoad {
    double counted = 0;   // requests counted since the last call of update_averages()
    double smoothed = 0;  // moving average in requests/s
    double held = 0;      // slowly decaying peak of `smoothed`, in requests/s; used as the area's demand
  };
  struct RttSamples {
    double count = 0;
    double sum_ms = 0;
  };
  std::vector<MeasuredLatency> compute_area_rtts(const SteeringSnapshot& to) const;

  std::vector<AreaLoad> loads_ = std::vector<AreaLoad>(geo::all_areas().size());
  // RTT samples per region, indexed by area.
  std::map<std::string, std::vector<RttSamples>, std::less<>> rtts_;
  std::int64_t since_ms_ = 0;  // time of the first counted request; 0 if there was none
  std::int64_t updated_ms_ = 0;
};

}  // namespace meridian::control::steering
