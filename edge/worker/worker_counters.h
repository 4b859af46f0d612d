#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <span>
#include <vector>

#include "edge/sites/client_traffic.h"
#include "lib/stats/registry.h"

namespace meridian::edge {

// The counters that each worker writes and that other threads sum up. Created before the workers and
// destroyed after them. The set of counters never changes, so any thread may read it.
class WorkerCounters {
 public:
  // Client traffic is sampled by area only while `samples_traffic` is true. Both references outlive this
  // object.
  WorkerCounters(std::size_t workers, stats::Registry& registry, const std::atomic<bool>& samples_traffic) {
    for (std::size_t i = 0; i < workers; ++i) {
      sheets_.push_back(&registry.add_sheet());
      traffic_.emplace_back(samples_traffic);
    }
  }

  std::size_t workers() const { return sheets_.size(); }
  stats::Sheet& sheet_of(std::size_t worker) { return *sheets_[worker]; }
  ClientTraffic& traffic_of(std::size_t worker) { return traffic_[worker]; }
  std::span<const stats::Sheet* const> sheets() const { return {sheets_.data(), sheets_.size()}; }
  const std::deque<ClientTraffic>& traffic() const { return traffic_; }

 private:
  std::vector<stats::Sheet*> sheets_;
  std::deque<ClientTraffic> traffic_;
};

}  // namespace meridian::edge
