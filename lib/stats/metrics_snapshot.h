#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/stats/metrics.h"
#include "lib/stats/sourced_values.h"

namespace meridian::stats {

// The names of the values of each label set, in the order of their enumeration.
using LabelNames = std::array<std::vector<std::string>, static_cast<std::size_t>(LabelSet::kCount)>;

// The metric values of one scrape. Created by a Registry; any thread may format it.
struct MetricsSnapshot {
  Program program = Program::kEdge;
  CollectedMetricValues sourced;
  std::vector<std::uint64_t> cells = {};  // the cells of ThreadCounters, summed over all threads
  std::shared_ptr<const LabelNames> names = nullptr;
  ExemplarsByCell exemplars = {};  // latest exemplars across all threads
};

enum class TextFormat : std::uint8_t {
  kPrometheus,   // https://prometheus.io/docs/instrumenting/exposition_formats, version 0.0.4
  kOpenMetrics,  // https://openmetrics.io, version 1.0.0
};
std::string_view content_type(TextFormat format);

// Formats the metrics. Counters and gauges are exported even at zero, so that the first event shows as an
// increase; labelled histograms include only the label combinations that have occurred.
std::string to_text(const MetricsSnapshot& snapshot, TextFormat format);

}  // namespace meridian::stats
