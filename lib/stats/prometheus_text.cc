#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <limits>
#include <vector>

#include "lib/stats/series.h"

namespace meridian::stats {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;

prometheus::MetricType type_of(MetricType type) {
  switch (type) {
    case MetricType::kCounter:
      return prometheus::MetricType::Counter;
    case MetricType::kGauge:
      return prometheus::MetricType::Gauge;
    case MetricType::kHistogram:
      break;
  }
  return prometheus::MetricType::Histogram;
}

class Families final : public SeriesVisitor {
 public:
  void begin_metric(const MetricDefinition& row) override {
    MetricFamily& family = all.emplace_back();
    family.name = row.name;
    family.help = row.help;
    family.type = type_of(row.type);
  }

  void on_sample(const MetricDefinition& row, std::span<const Label> labels, double value) override {
    ClientMetric& metric = add(labels);
    if (row.type == MetricType::kCounter)
      metric.counter.value = value;
    else
      metric.gauge.value = value;
  }

  void on_histogram(const MetricDefinition& row, std::span<const Label> labels,
                    std::span<const std::uint64_t> cells, const BucketExemplars& /*exemplars*/) override {
    ClientMetric::Histogram& histogram = add(labels).histogram;
    histogram.bucket.reserve(row.bounds.size() + 1);
    for (std::size_t i = 0; i <= row.bounds.size(); ++i) {
      histogram.sample_count += cells[i];
      const double bound = i < row.bounds.size() ? static_cast<double>(row.bounds[i]) / row.scale
                                                 : std::numeric_limits<double>::infinity();
      histogram.bucket.push_back({histogram.sample_count, bound});
    }
    histogram.sample_sum = static_cast<double>(cells.back()) / row.scale;
  }

  std::vector<MetricFamily> all;

 private:
  ClientMetric& add(std::span<const Label> labels) {
    ClientMetric& metric = all.back().metric.emplace_back();
    metric.label.reserve(labels.size());
    for (const Label& label : labels)
      metric.label.push_back({std::string(label.name), sanitize_label_value(label.value)});
    return metric;
  }
};

}  // namespace

std::string prometheus_text(const MetricsSnapshot& reading) {
  Families families;
  visit_series(reading, families);
  return prometheus::TextSerializer().Serialize(families.all);
}

}  // namespace meridian::stats
