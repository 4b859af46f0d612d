#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace meridian::name_server {

// Records when a resolver last got each region's addresses. Times are in Unix seconds. Thread-safe.
class AnswerTimes {
 public:
  explicit AnswerTimes(std::vector<std::string> regions)
      : regions_(std::move(regions)), times_s_(regions_.size()) {}

  // Writes at most once a second, so that the query threads keep sharing the cache line.
  void record_answer(std::size_t region, std::uint32_t now_s) {
    if (region < times_s_.size() && times_s_[region].load(std::memory_order_relaxed) != now_s)
      times_s_[region].store(now_s, std::memory_order_relaxed);
  }
  // Returns the regions of the answers in this second and the two before. A control node looks
  // at the reports only every other second.
  std::vector<std::string> recent_regions(std::uint32_t now_s) const {
    std::vector<std::string> recent;
    for (std::size_t i = 0; i < regions_.size(); ++i) {
      if (now_s - times_s_[i].load(std::memory_order_relaxed) <= 2) recent.push_back(regions_[i]);
    }
    return recent;
  }

 private:
  const std::vector<std::string> regions_;
  std::vector<std::atomic<std::uint32_t>> times_s_;
};

}  // namespace meridian::name_server
