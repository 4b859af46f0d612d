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
  const Exemplar* of(std::size_t bucket) const {
    if (all_ == nullptr) return nullptr;
    const auto found = all_->find(first_ + bucket);
    return found == all_->end() ? nullptr : &found->second;
  }

 private:
  const ExemplarsByCell* all_ = nullptr;
  std::size_t first_ = 0;
};

// Gets the series of a reading, each metric's together.
class SeriesTaker {
 public:
  struct Label {
    std::string_view name;
    std::string_view value;
  };
  // The next values belong to this metric.
  virtual void begin(const MetricRow& row) = 0;
  virtual void take(const MetricRow& row, std::span<const Label> labels, double value) = 0;
  // `cells`: for each bucket, and then the sum, as on a Sheet.
  virtual void take_histogram(const MetricRow& row, std::span<const Label> labels,
                              std::span<const std::uint64_t> cells, const BucketExemplars& exemplars) = 0;

 protected:
  ~SeriesTaker() = default;
};

// Passes on the series to show: counters and levels from zero on, so that the first event is an increase; of
// labelled histograms only the combinations that have occurred.
void give_series(const Reading& reading, SeriesTaker& to);

// The two writers of to_text().
std::string prometheus_text(const Reading& reading);
std::string open_metrics_text(const Reading& reading);

// `value` as it is, if it is UTF-8; else with other bytes than ASCII replaced. One value that is not UTF-8,
// as the name of a file may be, would make Prometheus refuse the whole text.
std::string readable(std::string_view value);

}  // namespace meridian::stats
