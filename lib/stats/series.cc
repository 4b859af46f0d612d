#include "lib/stats/series.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "lib/wire/json.h"

namespace meridian::stats {
namespace {

constexpr std::size_t kMaxLabels = 8;

class SeriesWalker {
 public:
  SeriesWalker(const MetricsSnapshot& reading, SeriesVisitor& to)
      : reading_(reading), names_(*reading.names), to_(to) {}

  void visit_all() {
    for (const MetricDefinition& row : metric_table()) {
      const bool is_shown = row.program == reading_.program || row.program == Program::kEvery;
      if (!row.sourced && is_shown) visit_counted(row);
    }
    const std::vector<CollectedMetricValues::Series>& all = reading_.sourced.series();
    for (std::size_t i = 0; i < all.size(); ++i) {
      const MetricDefinition& row = metric_definition(all[i].metric);
      if (i == 0 || all[i - 1].metric != all[i].metric) to_.begin_metric(row);
      visit_sourced(row, all[i]);
    }
  }

 private:
  // Fills `labels_` with the label combination at `index` (row-major; see Labels::index).
  //
  // Returns false if a value in the combination has no name; it is then shown as "other". This happens when
  // fewer than `max_values` names were registered for a label at startup.
  bool load_labels(const MetricDefinition& row, std::size_t index) {
    bool is_named = true;
    count_ = row.set_count;
    for (std::size_t i = row.set_count; i-- > 0;) {
      const std::vector<std::string>& names = names_[static_cast<std::size_t>(row.sets[i])];
      const LabelSetDefinition& set = label_set_definition(row.sets[i]);
      const std::size_t value = index % set.max_values;
      is_named = is_named && value < names.size();
      labels_[i] = {set.name, value < names.size() ? std::string_view(names[value]) : "other"};
      index /= set.max_values;
    }
    return is_named;
  }

  void visit_counted(const MetricDefinition& row) {
    const bool is_histogram = row.type == MetricType::kHistogram;
    const std::size_t stride = is_histogram ? row.bounds.size() + 2 : 1;
    std::size_t combinations = 1;
    for (std::size_t i = 0; i < row.set_count; ++i)
      combinations *= label_set_definition(row.sets[i]).max_values;
    bool has_begun = false;
    for (std::size_t index = 0; index < combinations; ++index) {
      const auto cells = std::span(reading_.cells).subspan(row.first + index * stride, stride);
      const bool is_counted =
          std::any_of(cells.begin(), cells.end(), [](std::uint64_t cell) { return cell != 0; });
      if (!is_counted && is_histogram && row.set_count != 0) continue;
      const bool is_named = load_labels(row, index);
      if (!is_counted && !is_named) continue;
      if (!std::exchange(has_begun, true)) to_.begin_metric(row);
      if (is_histogram) {
        to_.on_histogram(row, labels(), cells,
                         BucketExemplars(reading_.exemplars, row.first + index * stride));
      } else if (row.type == MetricType::kGauge) {
        to_.on_sample(row, labels(), static_cast<double>(static_cast<std::int64_t>(cells[0])));
      } else {
        to_.on_sample(row, labels(), static_cast<double>(cells[0]));
      }
    }
  }

  void visit_sourced(const MetricDefinition& row, const CollectedMetricValues::Series& series) {
    std::string_view names = row.label_names;
    std::string_view values = reading_.sourced.labels(series);
    for (count_ = 0; !values.empty() && count_ < kMaxLabels; ++count_) {
      const std::string_view name = names.substr(0, names.find(','));
      labels_[count_] = {name, CollectedMetricValues::pop_label_value(values)};
      names.remove_prefix(std::min(name.size() + 1, names.size()));
    }
    if (row.type == MetricType::kHistogram)
      return to_.on_histogram(row, labels(), reading_.sourced.histogram_counts(series), BucketExemplars());
    to_.on_sample(row, labels(), series.value);
  }

  std::span<const SeriesVisitor::Label> labels() const { return std::span(labels_).first(count_); }

  const MetricsSnapshot& reading_;
  const LabelNames& names_;
  SeriesVisitor& to_;
  std::array<SeriesVisitor::Label, kMaxLabels> labels_;  // labels of the current series
  std::size_t count_ = 0;
};

}  // namespace

void visit_series(const MetricsSnapshot& reading, SeriesVisitor& to) {
  SeriesWalker(reading, to).visit_all();
}

std::string sanitize_label_value(std::string_view value) {
  std::string text(value);
  if (wire::is_utf8(value)) return text;
  std::replace_if(
      text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) >= 0x80; }, '?');
  return text;
}

}  // namespace meridian::stats
