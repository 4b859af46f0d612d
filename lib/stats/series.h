#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "lib/stats/metrics_snapshot.h"
#include "lib/stats/table.h"

namespace meridian::stats {

// The exemplars of one histogram.
class BucketExemplars {
 public:
  BucketExemplars() = default;
  // `first` is the cell index of the first bucket. `all` must outlive this object.
  BucketExemplars(const ExemplarsByCell& all, std::size_t first) : all_(&all), first_(first) {}
  // Returns nullptr if the bucket has no exemplar.
  const Exemplar* for_bucket(std::size_t bucket) const {
    if (all_ == nullptr) return nullptr;
    const auto found = all_->find(first_ + bucket);
    return found == all_->end() ? nullptr : &found->second;
  }

 private:
  const ExemplarsByCell* all_ = nullptr;
  std::size_t first_ = 0;
};

// A visitor that receives the time series of a scrape, grouped by metric.
class SeriesVisitor {
 public:
  struct Label {
    std::string_view name;
    std::string_view value;
  };
  // Starts a metric; the following series belong to it.
  virtual void begin_metric(const MetricDefinition& row) = 0;
  virtual void on_sample(const MetricDefinition& row, std::span<const Label> labels, double value) = 0;
  // Visits one histogram series. `cells` holds one count per bucket, followed by the sum of all samples.
  virtual void on_histogram(const MetricDefinition& row, std::span<const Label> labels,
                            std::span<const std::uint64_t> cells, const BucketExemplars& exemplars) = 0;

 protected:
  ~SeriesVisitor() = default;
};

// Visits every time series to export. Counters and gauges are visited even at zero, so that the first event
// shows as an increase. Histograms with labels are visited only for label combinations that have samples.
void visit_series(const MetricsSnapshot& reading, SeriesVisitor& to);

// prometheus_text() formats a scrape in the Prometheus text format; open_metrics_text() formats it as
// OpenMetrics.
std::string prometheus_text(const MetricsSnapshot& reading);
std::string open_metrics_text(const MetricsSnapshot& reading);

// Returns `value` if it is valid UTF-8, and otherwise replaces its non-ASCII bytes with "?". One invalid
// label value, such as a file name, would make Prometheus reject the whole scrape.
std::string sanitize_label_value(std::string_view value);

}  // namespace meridian::stats
