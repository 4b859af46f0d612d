#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "lib/geo/location.h"

namespace meridian::edge {

// Counts one event loop's requests and client RTTs by geographic area, for steering. Samples on average one
// in 64 requests and one in 64 new connections. Written on that loop; another thread reads the totals.
class ClientTrafficSampler {
 public:
  static constexpr std::uint64_t kSampleInterval = 64;

  // The totals of one geographic area since the start.
  struct AreaTotals {
    std::uint64_t requests = 0;
    std::uint64_t round_trips = 0;
    std::uint64_t round_trips_us = 0;
  };

  // `is_wanted` is true while steering needs the samples. The flag must outlive this object.
  explicit ClientTrafficSampler(const std::atomic<bool>& is_wanted);

  // Return true if the next request, or the next connection, should be sampled.
  bool should_sample_request() { return --requests_left_ == 0 && schedule_next_sample(requests_left_); }
  bool should_sample_connection() {
    return --connections_left_ == 0 && schedule_next_sample(connections_left_);
  }
  // Record a sampled request or RTT. Clients with an unknown location are not counted.
  void record_request_sample(const geo::GeoLocation& client);
  void record_rtt_sample(const geo::GeoLocation& client, std::uint64_t us);

  // Adds this loop's totals to `areas`, which is indexed by area. Thread-safe.
  void add_totals_to(std::vector<AreaTotals>& areas) const;

 private:
  struct AreaCounters {
    std::atomic<std::uint64_t> requests{0}, round_trips{0}, round_trips_us{0};
  };
  bool schedule_next_sample(std::uint64_t& left);
  AreaCounters* counters_for(const geo::GeoLocation& client);

  const std::atomic<bool>& is_wanted_;
  const std::unique_ptr<AreaCounters[]> cells_;  // counters, indexed by area
  std::uint64_t requests_left_ = kSampleInterval;
  std::uint64_t connections_left_ = kSampleInterval;
  std::uint64_t random_ = 1;
};

}  // namespace meridian::edge
