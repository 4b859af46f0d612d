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
class ClientTraffic {
 public:
  static constexpr std::uint64_t kSampled = 64;

  // Sums of one area since the start.
  struct Sums {
    std::uint64_t requests = 0;
    std::uint64_t round_trips = 0;
    std::uint64_t round_trips_us = 0;
  };

  // `is_wanted`: whether the counts are needed; outlives this.
  explicit ClientTraffic(const std::atomic<bool>& is_wanted);

  // Whether the next request, or connection, is one of the sample.
  bool takes_request() { return --requests_left_ == 0 && draw(requests_left_); }
  bool takes_connection() { return --connections_left_ == 0 && draw(connections_left_); }
  // Clients with an unknown location do not count.
  void add_request(const geo::Place& client);
  void add_round_trip(const geo::Place& client, std::uint64_t us);

  // Adds the sums, by area. Any thread.
  void add_to(std::vector<Sums>& areas) const;

 private:
  struct Cell {
    std::atomic<std::uint64_t> requests{0}, round_trips{0}, round_trips_us{0};
  };
  bool draw(std::uint64_t& left);
  Cell* cell_of(const geo::Place& client);

  const std::atomic<bool>& is_wanted_;
  const std::unique_ptr<Cell[]> cells_;  // by area
  std::uint64_t requests_left_ = kSampled;
  std::uint64_t connections_left_ = kSampled;
  std::uint64_t random_ = 1;
};

}  // namespace meridian::edge
