#pragma once

#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/stats/metrics.h"

namespace meridian::stats {

// Receives the values of a source at a scrape. Both calls only copy what they get into a buffer, so a source
// costs its thread little more than what it computes itself.
class MetricSink {
 public:
  // `labels`: one value for each label that the table names, in its order. Setting the same metric and labels
  // twice in one scrape adds up, so that each part may report its own share.
  virtual void set(SourcedMetric metric, double value,
                   std::initializer_list<std::string_view> labels = {}) = 0;
  // The same for a SOURCED_HISTOGRAM. `counts`: for each bound of its buckets what lies below it and above
  // the one before, and then what lies above them all. `sum`: of all values, in the raw unit of the buckets.
  virtual void set_histogram(SourcedMetric metric, std::span<const std::uint64_t> counts, std::uint64_t sum,
                             std::initializer_list<std::string_view> labels = {}) = 0;

 protected:
  ~MetricSink() = default;
};

// The values that the sources of one program have reported at one scrape. Filled on their thread; sorted, and
// read, on any other one.
class SourcedValues final : public MetricSink {
 public:
  explicit SourcedValues(Program program) : program_(program) {}

  void set(SourcedMetric metric, double value, std::initializer_list<std::string_view> labels) override;
  void set_histogram(SourcedMetric metric, std::span<const std::uint64_t> counts, std::uint64_t sum,
                     std::initializer_list<std::string_view> labels) override;

  struct Series {
    SourcedMetric metric;
    // All values, one behind the other; see next_label().
    std::uint32_t labels_at;
    std::uint32_t labels_size;
    std::uint32_t counts_at;  // of a histogram
    double value;
  };
  // Sorts by metric and labels, and adds up what has the same. Call after the last value was set.
  void sort_and_merge();
  const std::vector<Series>& series() const { return series_; }
  std::string_view labels(const Series& of) const {
    return std::string_view(labels_).substr(of.labels_at, of.labels_size);
  }
  // The counts of a histogram: one for each bucket, and then the sum.
  std::span<const std::uint64_t> counts(const Series& of) const;
  // Takes the first value off the labels of a series.
  static std::string_view next_label(std::string_view& labels);

 private:
  bool begin_series(SourcedMetric metric, std::initializer_list<std::string_view> labels, bool is_histogram);

  const Program program_;
  std::vector<Series> series_;
  std::string labels_;
  std::vector<std::uint64_t> counts_;
};

}  // namespace meridian::stats
