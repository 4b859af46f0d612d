#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "config/edge_config.h"
#include "edge/limits/overload_judge.h"
#include "lib/base/pacer.h"
#include "lib/net/event_loop.h"
#include "lib/stats/registry.h"

namespace meridian::edge::limits {

// The overload state that all workers share: the settings, and how much of its memory and descriptors the
// process uses. Measures on the main thread's loop.
class OverloadGauge {
 public:
  using Say = std::function<void(const std::string&)>;  // any thread
  // The cache in RAM, which shrinks when memory is short.
  struct Cache {
    std::function<std::uint64_t()> held_bytes;
    std::function<void(std::uint64_t)> bound;  // to so many bytes, or to `cache.ram` if that is less
  };
  OverloadGauge(EventLoop& loop, Say say, Cache cache);
  ~OverloadGauge();
  OverloadGauge(const OverloadGauge&) = delete;
  OverloadGauge& operator=(const OverloadGauge&) = delete;

  void use(const config::EdgeConfig& config);
  // Where one more worker writes its lag, in microseconds.
  std::atomic<std::int64_t>& add_worker() { return lags_us_.emplace_back(0); }
  void report(stats::Scrape& to) const;

  // --- any thread ---
  bool is_enabled() const { return is_enabled_; }
  OverloadJudge::Bounds bounds() const { return {lag_us_, queue_}; }
  double memory() const { return memory_; }
  // 0 as long as closing idle connections frees enough descriptors; see `reserve`.
  double descriptors() const { return pressing_descriptors_; }
  // Tells operators, now and then, that requests are refused.
  void tell(Refusal cause, std::int64_t now_ms);

 private:
  void look();
  void free_memory();
  double measure_memory() const;
  double measure_descriptors() const;

  EventLoop& loop_;
  const Say say_;
  const Cache cache_;
  std::uint64_t cache_bytes_ = UINT64_MAX;
  const int statm_fd_;  // stays open, as no descriptor may be free when it is needed
  std::uint64_t memory_bytes_ = UINT64_MAX;
  int descriptor_limit_ = 0;
  double clients_descriptors_ = 0;  // the share that idle clients, and half of the reserve, may take
  std::deque<double> last_descriptors_;
  std::int64_t next_trim_ms_ = 0;
  std::deque<std::atomic<std::int64_t>> lags_us_;
  std::atomic<bool> is_enabled_{false};
  std::atomic<std::int64_t> lag_us_{0};
  std::atomic<std::uint64_t> queue_{0};
  std::atomic<double> memory_{0};
  std::atomic<double> descriptors_{0};
  std::atomic<double> pressing_descriptors_{0};
  Pacer pacer_;
  Timer timer_;
};

}  // namespace meridian::edge::limits
