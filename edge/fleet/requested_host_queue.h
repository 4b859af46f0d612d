#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <unordered_map>
#include <vector>

namespace meridian::edge {

// Chooses the requested hosts that the next status reports name. A host with traffic is named about once a
// minute. Not thread-safe.
class RequestedHostQueue {
 public:
  static constexpr std::int64_t kRepeatMs = 60'000;
  static constexpr std::size_t kMaxHosts = 20'000;

  explicit RequestedHostQueue(std::int64_t report_interval_ms) : batch_life_ms_(2 * report_interval_ms) {}

  void add(std::vector<std::string> hosts, std::int64_t now_ms);
  // Returns the hosts for a report. A batch is returned for two report intervals, so that every control node
  // gets it.
  const std::vector<std::string>& current_batch(std::int64_t now_ms);

 private:
  const std::int64_t batch_life_ms_;
  std::unordered_map<std::string, std::int64_t> queued_at_ms_;  // the hosts of the last kRepeatMs
  std::int64_t expired_at_ms_ = 0;
  std::deque<std::string> waiting_;
  std::vector<std::string> batch_;
  std::int64_t batch_began_ms_ = 0;
};

}  // namespace meridian::edge
