#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "lib/stats/metrics.h"
#include "lib/stats/metrics_snapshot.h"

namespace meridian::stats {

// All metrics of a process: its per-thread counters, and sources that are called at each scrape. There is one
// registry per process, created before the threads and destroyed after them. Thread-safe; never used on the
// cache hit path.
class MetricsRegistry {
 public:
  // Creates the registry. `version` is exported in meridian_build_info. Process metrics (CPU, memory,
  // descriptors) are built in.
  [[nodiscard]] static std::unique_ptr<MetricsRegistry> create(Program program, std::string version);
  virtual ~MetricsRegistry() = default;

  // Creates the counters for one thread. They live as long as the registry.
  virtual ThreadCounters& add_thread_counters() = 0;
  // Sets the value names of a label whose values are defined at run time, in enum order. Call before the
  // first scrape.
  virtual void register_labels(LabelSet set, std::span<const std::string_view> values) = 0;

  // A handle for a callback that runs at each scrape, on the thread that calls run_source_callbacks().
  // Destroying the handle waits for a running scrape and unregisters the callback. Callbacks block that
  // thread's event loop, so they must be fast.
  class SourceHandle {
   public:
    virtual ~SourceHandle() = default;
  };
  [[nodiscard]] virtual std::unique_ptr<SourceHandle> add_scrape_callback(
      std::function<void(MetricSink&)> read) = 0;

  // A scrape calls these functions in order:
  // 1. run_source_callbacks() runs the add_scrape_callback() callbacks. Call it on their thread.
  // 2. read_thread_counters() adds the per-thread counters and process metrics, on any thread.
  // 3. to_text() formats the result.
  virtual MetricsSnapshot run_source_callbacks() = 0;
  virtual void read_thread_counters(MetricsSnapshot& to) = 0;
  // Performs a complete scrape and returns the formatted text.
  std::string scrape_as_text(TextFormat format = TextFormat::kPrometheus);
};

}  // namespace meridian::stats
