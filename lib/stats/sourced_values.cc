#include "lib/stats/sourced_values.h"

#include <algorithm>

#include "lib/base/check.h"
#include "lib/stats/table.h"

namespace meridian::stats {

// Terminator appended to each label value, so that concatenated labels sort like their values. Never occurs
// in a name or address.
constexpr char kEnd = '\0';

void CollectedMetricValues::report_value(SourcedMetric metric, double value,
                                         std::initializer_list<std::string_view> labels) {
  if (begin_series(metric, labels, false)) series_.back().value = value;
}

void CollectedMetricValues::set_histogram(SourcedMetric metric, std::span<const std::uint64_t> counts,
                                          std::uint64_t sum, std::initializer_list<std::string_view> labels) {
  if (counts.size() != metric_definition(metric).bounds.size() + 1) return BUG_COUNT();
  if (!begin_series(metric, labels, true)) return;
  series_.back().counts_at = static_cast<std::uint32_t>(counts_.size());
  counts_.insert(counts_.end(), counts.begin(), counts.end());
  counts_.push_back(sum);
}

// Appends a new series. Returns false if the metric belongs to another program. A wrong label count or metric
// type is counted as a bug instead of crashing the scrape.
bool CollectedMetricValues::begin_series(SourcedMetric metric, std::initializer_list<std::string_view> labels,
                                         bool is_histogram) {
  const MetricDefinition& row = metric_definition(metric);
  if (row.program != program_ && row.program != Program::kEvery) return false;
  if (labels.size() != row.label_count || (row.type == MetricType::kHistogram) != is_histogram) {
    BUG_COUNT();
    return false;
  }
  const std::size_t at = labels_.size();
  for (const std::string_view label : labels) labels_.append(label.substr(0, label.find(kEnd))) += kEnd;
  series_.push_back(
      {metric, static_cast<std::uint32_t>(at), static_cast<std::uint32_t>(labels_.size() - at), 0, 0});
  return true;
}

std::string_view CollectedMetricValues::pop_label_value(std::string_view& labels) {
  const std::string_view label = labels.substr(0, labels.find(kEnd));
  labels.remove_prefix(label.size() + 1);
  return label;
}

std::span<const std::uint64_t> CollectedMetricValues::histogram_counts(const Series& of) const {
  return std::span(counts_).subspan(of.counts_at, metric_definition(of.metric).bounds.size() + 2);
}

void CollectedMetricValues::sort_and_merge() {
  std::sort(series_.begin(), series_.end(), [this](const Series& a, const Series& b) {
    return a.metric != b.metric ? a.metric < b.metric : labels(a) < labels(b);
  });
  std::size_t kept = 0;
  for (std::size_t i = 1; i < series_.size(); ++i) {
    Series& last = series_[kept];
    const Series& next = series_[i];
    if (next.metric != last.metric || labels(next) != labels(last)) {
      series_[++kept] = next;
      continue;
    }
    last.value += next.value;
    if (metric_definition(next.metric).type != MetricType::kHistogram) continue;
    for (std::size_t cell = 0; cell < histogram_counts(next).size(); ++cell)
      counts_[last.counts_at + cell] += counts_[next.counts_at + cell];
  }
  if (!series_.empty()) series_.resize(kept + 1);
}

}  // namespace meridian::stats
