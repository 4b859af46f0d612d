#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

namespace meridian::edge {

// Estimates the load of each worker, to choose one for a new connection. The load is the measured CPU
// utilization plus a guess for each connection that is too young to show in that measurement. Without the
// guess, connections that open together would all go to the same idle worker. Not thread-safe.
class WorkerLoadTable {
 public:
  struct Connection {
    std::size_t worker = 0;
    std::uint64_t period = 0;  // the measurement period in which the connection was opened
  };

  explicit WorkerLoadTable(std::size_t workers) : rows_(workers) {}

  // Returns the eligible worker with the least load. Among workers with similar loads, the one with the
  // fewest connections wins, and then `local`, which is always eligible.
  std::size_t choose(std::size_t local, const std::function<bool(std::size_t)>& is_eligible) const;
  Connection add(std::size_t worker);
  void remove(const Connection& connection);
  // Ends a measurement period. `utilization` has a value from 0 to 1 for each worker.
  void end_period(std::span<const double> utilization);

 private:
  struct Row {
    double utilization = 0;
    unsigned open = 0;
    std::array<unsigned, 2> young{};  // open connections from this period and from the previous one
  };

  std::vector<Row> rows_;
  std::uint64_t period_ = 0;
};

}  // namespace meridian::edge
