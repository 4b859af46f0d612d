#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "lib/stats/metrics.h"
#include "lib/stats/reading.h"

namespace meridian::stats {

// All metrics of a process: the sheets of its threads, and sources that are called at a scrape. There is one
// registry for each process. The registry is created before the threads and destroyed after them. Any thread
// may call it; the hit path never does.
class Registry {
 public:
  // `version` is shown by meridian_build_info. Process numbers (CPU, memory, descriptors) need no source.
  [[nodiscard]] static std::unique_ptr<Registry> create(Program program, std::string version);
  virtual ~Registry() = default;

  // A sheet for one thread to count on; lives as long as the registry.
  virtual ThreadCounters& add_thread_counters() = 0;
  // Names the values of a registered label set, in the order of their enumeration. Before the first scrape.
  virtual void register_labels(LabelSet set, std::span<const std::string_view> values) = 0;

  // Called at each scrape, on the thread that calls read_sources(), until the handle is dropped (which waits
  // for a scrape that runs). Sources read the objects of that thread's loop, so they must be quick: the
  // loop's other work waits for them.
  class SourceHandle {
   public:
    virtual ~SourceHandle() = default;
  };
  [[nodiscard]] virtual std::unique_ptr<SourceHandle> add_source(std::function<void(MetricSink&)> read) = 0;

  // A scrape has three steps: the sources are read on their thread; read_threads() adds, on any thread, the
  // counts of all threads and the process statistics; and to_text() makes the text.
  virtual MetricsSnapshot read_sources() = 0;
  virtual void read_thread_counters(MetricsSnapshot& to) = 0;
  // All three at once.
  std::string text(TextFormat format = TextFormat::kPrometheus);
};

}  // namespace meridian::stats
