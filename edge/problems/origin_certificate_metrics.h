#pragma once

#include "edge/sites/site_table.h"
#include "lib/stats/sourced_values.h"

namespace meridian::edge {

// Reports when the certificates that origins presented last expire. Sites that share a metric series report
// their earliest expiry.
void report_origin_certificate_expiry(const SiteTable& sites, stats::MetricSink& to);

}  // namespace meridian::edge
