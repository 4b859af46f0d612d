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

// The numbers of one scrape. Made by a Registry; any thread makes text of them.
struct MetricsSnapshot {
  Program program = Program::kEdge;
  SourcedValues sourced;
  std::vector<std::uint64_t> cells = {};  // of a Sheet, summed over all threads
  std::shared_ptr<const LabelNames> names = nullptr;
  ExemplarsByCell exemplars = {};  // the latest of all threads
};

enum class TextFormat : std::uint8_t {
  kPrometheus,   // https://prometheus.io/docs/instrumenting/exposition_formats, version 0.0.4
  kOpenMetrics,  // https://openmetrics.io, version 1.0.0
};
std::string_view content_type(TextFormat format);

// Counters and levels are shown from zero on, so that the first event is an increase; labelled histograms
// show only the combinations that have occurred.
std::string to_text(const MetricsSnapshot& snapshot, TextFormat format);

}  // namespace meridian::stats
