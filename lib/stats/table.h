#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "lib/stats/metrics.h"

// The contents of metrics.def and labels.def as runtime tables, used by the registry and the metrics
// reference page.
namespace meridian::stats {

enum class MetricType : std::uint8_t { kCounter, kGauge, kHistogram };

struct MetricDefinition {
  std::string_view name = {};
  std::string_view help = {};
  Program program = Program::kEvery;
  MetricType type = MetricType::kCounter;
  bool sourced = false;
  // The next three fields are set only for per-thread metrics. The first `set_count` entries of `sets` are
  // the metric's labels. `first` is the index of the metric's first counter in ThreadCounters. The counters
  // for all combinations of label values follow in row-major order.
  LabelSet sets[2] = {};
  std::size_t set_count = 0;
  std::size_t first = 0;
  // The comma-separated label names and their count. Set only for metrics that are collected by a callback.
  std::string_view label_names = {};
  std::size_t label_count = 0;
  // Histograms only: the bucket bounds and their scale.
  std::span<const std::int64_t> bounds = {};
  double scale = 1;
};

// Returns all metric definitions in the order of metrics.def.
std::span<const MetricDefinition> metric_table();
const MetricDefinition& metric_definition(SourcedMetric metric);

struct LabelSetDefinition {
  std::string_view name = {};  // label name, such as "status"

  // The label's possible values; empty if they are registered at run time.
  std::span<const std::string_view> values;
  std::size_t max_values = 0;
};
const LabelSetDefinition& label_set_definition(LabelSet set);

}  // namespace meridian::stats
