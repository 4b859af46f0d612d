#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "lib/stats/reading.h"
#include "lib/stats/table.h"

namespace meridian::stats {

// The exemplars of one histogram.
class BucketExemplars {
 public:
  BucketExemplars() = default;
  // `first`: the cell of the first bucket. `all` outlives this.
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

// Gets the series of a reading, each metric's together.
class SeriesVisitor {
 public:
  struct Label {
    std::string_view name;
    std::string_view value;
  };
  // The next values belong to this metric.
  virtual void begin_metric(const MetricDefinition& row) = 0;
  virtual void on_sample(const MetricDefinition& row, std::span<const Label> labels, double value) = 0;
  // `cells`: for each bucket, and then the sum, as on a Sheet.
  virtual void on_histogram(const MetricDefinition& row, std::span<const Label> labels,
                            std::span<const std::uint64_t> cells, const BucketExemplars& exemplars) = 0;

 protected:
  ~SeriesVisitor() = default;
};

// Passes on the series to show: counters and levels from zero on, so that the first event is an increase; of
// labelled histograms only the combinations that have occurred.
void visit_series(const MetricsSnapshot& reading, SeriesVisitor& to);

// The two writers of to_text().
std::string prometheus_text(const MetricsSnapshot& reading);
std::string open_metrics_text(const MetricsSnapshot& reading);

// `value` as it is, if it is UTF-8; else with other bytes than ASCII replaced. One value that is not UTF-8,
// as the name of a file may be, would make Prometheus refuse the whole text.
std::string sanitize_label_value(std::string_view value);

}  // namespace meridian::stats
