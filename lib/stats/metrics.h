#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>

#include "lib/stats/exemplars.h"
#include "lib/stats/labels.h"

// The metrics of metrics.def as typed constants, and the per-thread counters in which a worker records them:
//
//   counters.add(stats::kRequests, stats::CacheResult::kHit, stats::status_class(200));
//   counters.add_n(stats::kBytesOut, bytes);
//   counters.adjust_gauge(stats::kConnections, +1, stats::Transport::kTls);
//   counters.observe(stats::kRequestDuration, microseconds, stats::CacheResult::kHit);
//
// A wrong or missing label does not compile. Labels of a registered set are written
// stats::to_label_value<T>(value).
namespace meridian::stats {

// The program that exports a metric.
enum class Program : std::uint8_t { kEdge, kOrigin, kControl, kDns, kEvery };

template <class... L>
struct Labels {
  static constexpr std::size_t kCells = (std::size_t{1} * ... * LabelTraits<L>::kCount);
  // Returns the row-major index of a combination of label values. An out-of-range value is clamped to its
  // label's last value. That can only happen for labels whose values are registered at run time.
  static constexpr std::size_t index(L... labels) {
    std::size_t at = 0;
    ((at = at * LabelTraits<L>::kCount +
           std::min(static_cast<std::size_t>(labels), LabelTraits<L>::kCount - 1)),
     ...);
    return at;
  }
};

// Converts a value of an application's enum to the metric label type `Registered`. Used for labels whose
// value names are supplied at startup by Registry::register_labels().
template <class Registered, class E>
constexpr Registered to_label_value(E value) {
  return static_cast<Registered>(static_cast<std::uint8_t>(value));
}

// Generates one struct of histogram bucket bounds per BUCKETS entry. Bounds are in the unit passed to
// observe(); dividing by kScale gives the exported unit.
namespace buckets {
#define BUCKETS(id, scale, ...)                                                 \
  struct id {                                                                   \
    static constexpr auto kBounds = std::to_array<std::int64_t>({__VA_ARGS__}); \
    static constexpr double kScale = scale;                                     \
  };
#include "lib/stats/buckets.def"
#undef BUCKETS
}  // namespace buckets

// Typed handles for counter and gauge metrics. `L` lists the metric's labels. `first` is the index of the
// metric's first counter in the ThreadCounters array.
template <class L>
struct Counter {
  static constexpr std::size_t kCells = L::kCells;
  std::size_t first;
};
template <class L>
struct Gauge {
  static constexpr std::size_t kCells = L::kCells;
  std::size_t first;
};
// A handle for a histogram metric. Each label combination uses one counter cell per bucket, one for the
// overflow bucket, and one for the sum.
template <class B, class L>
struct Histogram {
  static constexpr std::size_t kStride = B::kBounds.size() + 2;
  static constexpr std::size_t kCells = kStride * L::kCells;
  std::size_t first;

  static constexpr std::size_t bucket_index(std::int64_t value) {
    std::size_t bucket = 0;
    while (bucket < B::kBounds.size() && value > B::kBounds[bucket]) ++bucket;
    return bucket;
  }
};

// Expand SOURCED_HISTOGRAM like any other metric that is collected by a callback. Only table.cc needs its
// bucket bounds.
#define SOURCED_HISTOGRAM(id, program, name, bounds, labels, help) \
  SOURCED(id, program, kHistogram, name, labels, help)
#define NONE Labels<>
#define ONE(a) Labels<a>
#define TWO(a, b) Labels<a, b>

namespace layout {
// The per-thread metrics in table order, from which each metric's first cell index is computed.
enum class PerThreadMetric : std::size_t {
#define COUNTER(id, program, name, labels, help) id,
#define LEVEL(id, program, name, labels, help) id,
#define HISTOGRAM(id, program, name, bounds, labels, help) id,
#define SOURCED(id, program, kind, name, labels, help)
#include "lib/stats/metrics.def"
#undef COUNTER
#undef LEVEL
#undef HISTOGRAM
  kCount,
};
inline constexpr auto kCells = std::to_array<std::size_t>({
#define COUNTER(id, program, name, labels, help) Counter<labels>::kCells,
#define LEVEL(id, program, name, labels, help) Gauge<labels>::kCells,
#define HISTOGRAM(id, program, name, bounds, labels, help) Histogram<buckets::bounds, labels>::kCells,
#include "lib/stats/metrics.def"
#undef COUNTER
#undef LEVEL
#undef HISTOGRAM
#undef SOURCED
});
constexpr std::size_t first_cell_index(PerThreadMetric row) {
  std::size_t sum = 0;
  for (std::size_t i = 0; i < static_cast<std::size_t>(row); ++i) sum += kCells[i];
  return sum;
}
}  // namespace layout

// Metrics that are collected by callbacks at each scrape (Registry::add_scrape_callback).
enum class SourcedMetric : std::uint8_t {
#define COUNTER(id, program, name, labels, help)
#define LEVEL(id, program, name, labels, help)
#define HISTOGRAM(id, program, name, bounds, labels, help)
#define SOURCED(id, program, kind, name, labels, help) id,
#include "lib/stats/metrics.def"
#undef COUNTER
#undef LEVEL
#undef HISTOGRAM
#undef SOURCED
};

#define COUNTER(id, program, name, labels, help) \
  inline constexpr Counter<labels> id{layout::first_cell_index(layout::PerThreadMetric::id)};
#define LEVEL(id, program, name, labels, help) \
  inline constexpr Gauge<labels> id{layout::first_cell_index(layout::PerThreadMetric::id)};
#define HISTOGRAM(id, program, name, bounds, labels, help) \
  inline constexpr Histogram<buckets::bounds, labels> id{  \
      layout::first_cell_index(layout::PerThreadMetric::id)};
#define SOURCED(id, program, kind, name, labels, help)
#include "lib/stats/metrics.def"
#undef COUNTER
#undef LEVEL
#undef HISTOGRAM
#undef SOURCED
#undef SOURCED_HISTOGRAM
#undef NONE
#undef ONE
#undef TWO

// The counters of one thread. Only that thread writes them, so an increment needs no atomic
// read-modify-write. Any thread may read them during a scrape. Owned by the Registry, which outlives the
// workers.
class alignas(64) ThreadCounters {
 public:
  static constexpr std::size_t kCells = layout::first_cell_index(layout::PerThreadMetric::kCount);

  ThreadCounters() = default;
  ThreadCounters(const ThreadCounters&) = delete;
  ThreadCounters& operator=(const ThreadCounters&) = delete;

  template <class... L>
  void add(Counter<Labels<L...>> counter, std::type_identity_t<L>... labels) {
    add_to_cell(counter.first + Labels<L...>::index(labels...), 1);
  }
  template <class... L>
  void add_n(Counter<Labels<L...>> counter, std::uint64_t n, std::type_identity_t<L>... labels) {
    add_to_cell(counter.first + Labels<L...>::index(labels...), n);
  }
  // Adjusts a gauge. One thread's value may go negative if another thread did the increment; only the sum is
  // meaningful.
  template <class... L>
  void adjust_gauge(Gauge<Labels<L...>> gauge, std::int64_t by, std::type_identity_t<L>... labels) {
    add_to_cell(gauge.first + Labels<L...>::index(labels...), static_cast<std::uint64_t>(by));
  }
  // Records a histogram sample in the buckets' raw unit: microseconds for durations, bytes for sizes.
  // Negative values count as zero.
  template <class B, class... L>
  void observe(Histogram<B, Labels<L...>> histogram, std::int64_t value, std::type_identity_t<L>... labels) {
    const std::size_t first = histogram.first + histogram.kStride * Labels<L...>::index(labels...);
    value = std::max<std::int64_t>(value, 0);
    add_to_cell(first + histogram.bucket_index(value), 1);
    add_to_cell(first + B::kBounds.size() + 1, static_cast<std::uint64_t>(value));
  }
  // Attaches a trace ID as the exemplar of the sample that observe() recorded with the same value and labels.
  template <class B, class... L>
  void add_exemplar(Histogram<B, Labels<L...>> histogram, std::int64_t value, std::string_view trace_id,
                    std::int64_t wall_ms, std::type_identity_t<L>... labels) {
    const std::size_t first = histogram.first + histogram.kStride * Labels<L...>::index(labels...);
    value = std::max<std::int64_t>(value, 0);
    exemplars_.set_bucket_exemplar(first + histogram.bucket_index(value),
                                   {std::string(trace_id), value, wall_ms});
  }
  const Exemplars& exemplars() const { return exemplars_; }

  std::uint64_t read_cell(std::size_t at) const { return cells_[at].load(std::memory_order_relaxed); }

 private:
  [[gnu::always_inline]] void add_to_cell(std::size_t at, std::uint64_t by) {
    std::atomic<std::uint64_t>& cell = cells_[at];
    cell.store(cell.load(std::memory_order_relaxed) + by, std::memory_order_relaxed);
  }
  std::array<std::atomic<std::uint64_t>, kCells> cells_{};
  Exemplars exemplars_;
};

}  // namespace meridian::stats
