#pragma once

#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/stats/metrics.h"

namespace meridian::stats {

// Receives metric values from a source during a scrape. Both functions only copy their arguments into a
// buffer, so they add little load to the source's thread.
class MetricSink {
 public:
  // Reports the value of one series. `labels` has one value per label in the metric's definition, in order.
  // Values for the same metric and labels in one scrape are summed, so each component may report its own
  // share.
  virtual void report_value(SourcedMetric metric, double value,
                            std::initializer_list<std::string_view> labels = {}) = 0;
  // Like report_value(), for a SOURCED_HISTOGRAM. `counts` has the non-cumulative count of each bucket,
  // followed by the overflow bucket. `sum` is the sum of all samples in the buckets' raw unit.
  virtual void set_histogram(SourcedMetric metric, std::span<const std::uint64_t> counts, std::uint64_t sum,
                             std::initializer_list<std::string_view> labels = {}) = 0;

 protected:
  ~MetricSink() = default;
};

// The values that a program's metric sources reported in one scrape. Filled on the sources' thread, then
// sorted and read on any thread.
class CollectedMetricValues final : public MetricSink {
 public:
  explicit CollectedMetricValues(Program program) : program_(program) {}

  void report_value(SourcedMetric metric, double value,
                    std::initializer_list<std::string_view> labels) override;
  void set_histogram(SourcedMetric metric, std::span<const std::uint64_t> counts, std::uint64_t sum,
                     std::initializer_list<std::string_view> labels) override;

  struct Series {
    SourcedMetric metric;
    // Offset of the series' concatenated label values in `labels_`; see pop_label_value().
    std::uint32_t labels_at;
    std::uint32_t labels_size;
    std::uint32_t counts_at;  // offset into `counts_`, for histograms
    double value;
  };
  // Sorts the series by metric and labels, and sums duplicates. Call after the last value was set.
  void sort_and_merge();
  const std::vector<Series>& series() const { return series_; }
  std::string_view labels(const Series& of) const {
    return std::string_view(labels_).substr(of.labels_at, of.labels_size);
  }
  // Returns a histogram's bucket counts followed by its sum.
  std::span<const std::uint64_t> histogram_counts(const Series& of) const;
  // Removes and returns the first value from a series' concatenated labels.
  static std::string_view pop_label_value(std::string_view& labels);

 private:
  bool begin_series(SourcedMetric metric, std::initializer_list<std::string_view> labels, bool is_histogram);

  const Program program_;
  std::vector<Series> series_;
  std::string labels_;
  std::vector<std::uint64_t> counts_;
};

}  // namespace meridian::stats
