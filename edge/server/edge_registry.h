#pragma once

#include <memory>

#include "lib/stats/registry.h"

namespace meridian::edge {

// Returns the metrics registry of an edge, with the label values that other modules declare.
[[nodiscard]] std::unique_ptr<stats::MetricsRegistry> create_edge_metrics_registry();

}  // namespace meridian::edge
