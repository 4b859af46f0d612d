#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <string>

#include "config/schema/edge_config.h"
#include "edge/limits/load_shed_policy.h"
#include "edge/limits/memory_monitor.h"
#include "lib/base/log_rate_limiter.h"
#include "lib/base/logger.h"
#include "lib/net/loop/event_loop.h"
#include "lib/stats/registry.h"

namespace meridian::edge::limits {

// Measures the process's memory and file descriptor usage, and holds the overload settings. All workers read
// both. The measurements run on the main thread's event loop.
class ResourceMonitor {
 public:
  ResourceMonitor(EventLoop& loop, Logger logger, MemoryMonitor::CacheControls cache);
  ~ResourceMonitor();
  ResourceMonitor(const ResourceMonitor&) = delete;
  ResourceMonitor& operator=(const ResourceMonitor&) = delete;

  void configure(const config::EdgeConfig& config);
  // Registers a worker. Returns the variable to which it writes its event loop lag, in microseconds.
  std::atomic<std::int64_t>& add_worker_lag_gauge() { return lags_us_.emplace_back(0); }
  void report_metrics(stats::MetricSink& to) const;

  // is_enabled() and the following public methods are thread-safe.
  bool is_enabled() const { return is_enabled_; }
  LoadShedPolicy::Thresholds shed_thresholds() const { return {lag_us_, queue_}; }
  double memory_usage() const { return memory_.usage(); }
  MemoryMonitor& memory() { return memory_; }
  // Returns the fraction of the file descriptor limit that is in use, or 0 if that is below 1 - `reserve` /
  // 2. Below that threshold, closing idle client connections frees enough descriptors.
  double descriptor_pressure() const { return descriptor_pressure_; }
  // Logs, with rate limiting, that requests are being shed.
  void log_shedding(ShedReason cause, std::int64_t now_ms);

 private:
  void sample_usage();
  double measure_fd_usage_ratio() const;

  const Logger logger_;
  MemoryMonitor memory_;
  const int spare_fd_;  // duplicated to find the lowest free descriptor
  int descriptor_limit_ = 0;
  // Fraction of the file descriptor limit that idle client connections may fill: 1 - `reserve` / 2. For
  // example, 0.875 if the `reserve` setting is 0.25.
  double clients_descriptors_ = 0;
  std::deque<double> last_descriptors_;
  std::deque<std::atomic<std::int64_t>> lags_us_;
  std::atomic<bool> is_enabled_{false};
  std::atomic<std::int64_t> lag_us_{0};
  std::atomic<std::uint64_t> queue_{0};
  std::atomic<double> descriptors_{0};
  std::atomic<double> descriptor_pressure_{0};
  LogRateLimiter pacer_;
  Timer timer_;
};

}  // namespace meridian::edge::limits
