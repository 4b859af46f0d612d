#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "lib/geo/place.h"

namespace meridian::edge {

// Counts where in the world the clients of one loop are, and the round-trip time to them, for steering.
// Samples one request in 64, and one new connection in 64, on average. Belongs to that loop; another thread
// reads the sums.
class ClientTrafficSampler {
 public:
  static constexpr std::uint64_t kSampleInterval = 64;

  // Sums of one area since the start.
  struct AreaTotals {
    std::uint64_t requests = 0;
    std::uint64_t round_trips = 0;
    std::uint64_t round_trips_us = 0;
  };

  // `is_wanted`: whether the counts are needed; outlives this.
  explicit ClientTrafficSampler(const std::atomic<bool>& is_wanted);

  // Whether the next request, or connection, is one of the sample.
  bool should_sample_request() { return --requests_left_ == 0 && schedule_next_sample(requests_left_); }
  bool should_sample_connection() {
    return --connections_left_ == 0 && schedule_next_sample(connections_left_);
  }
  // Clients with an unknown location do not count.
  void add_request(const geo::Place& client);
  void add_round_trip(const geo::Place& client, std::uint64_t us);

  // Adds the sums, by area. Any thread.
  void add_totals_to(std::vector<AreaTotals>& areas) const;

 private:
  struct AreaCounters {
    std::atomic<std::uint64_t> requests{0}, round_trips{0}, round_trips_us{0};
  };
  bool schedule_next_sample(std::uint64_t& left);
  AreaCounters* counters_for(const geo::Place& client);

  const std::atomic<bool>& is_wanted_;
  const std::unique_ptr<AreaCounters[]> cells_;  // by area
  std::uint64_t requests_left_ = kSampleInterval;
  std::uint64_t connections_left_ = kSampleInterval;
  std::uint64_t random_ = 1;
};

}  // namespace meridian::edge
