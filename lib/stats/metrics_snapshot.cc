#include "lib/stats/metrics_snapshot.h"

#include "lib/stats/series.h"

namespace meridian::stats {

std::string_view content_type(TextFormat format) {
  return format == TextFormat::kOpenMetrics ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
                                            : "text/plain; version=0.0.4; charset=utf-8";
}

std::string to_text(const MetricsSnapshot& snapshot, TextFormat format) {
  return format == TextFormat::kOpenMetrics ? open_metrics_text(snapshot) : prometheus_text(snapshot);
}

}  // namespace meridian::stats
