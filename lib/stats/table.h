#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "lib/stats/metrics.h"

// metrics.def and labels.def as data: for the registry, which prints the numbers, and for the reference page.
namespace meridian::stats {

enum class MetricType : std::uint8_t { kCounter, kGauge, kHistogram };

struct MetricDefinition {
  std::string_view name = {};
  std::string_view help = {};
  Program program = Program::kEvery;
  MetricType type = MetricType::kCounter;
  bool sourced = false;
  // For a counted metric: its label sets, the last one varying fastest, and where its cells begin on a sheet.
  LabelSet sets[2] = {};
  std::size_t set_count = 0;
  std::size_t first = 0;
  // For a sourced metric: the names of its labels, joined by commas, and how many there are.
  std::string_view label_names = {};
  std::size_t label_count = 0;
  // For a histogram.
  std::span<const std::int64_t> bounds = {};
  double scale = 1;
};

// In the order of metrics.def.
std::span<const MetricDefinition> metric_table();
const MetricDefinition& metric_definition(SourcedMetric metric);

struct LabelSetDefinition {
  std::string_view name = {};                // "status"
  std::span<const std::string_view> values;  // empty for a registered set
  std::size_t max_values = 0;                // how many values it can have
};
const LabelSetDefinition& label_set_definition(LabelSet set);

}  // namespace meridian::stats
