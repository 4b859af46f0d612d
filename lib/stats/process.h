#pragma once

#include "lib/stats/registry.h"

namespace meridian::stats {

// Reports process metrics (CPU, memory, descriptors, threads, start time) from /proc/self and getrusage.
void report_process_metrics(MetricSink& scrape);

}  // namespace meridian::stats
