#pragma once

#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <vector>

#include "config/edge_config.h"
#include "edge/sites/client_traffic.h"
#include "edge/sites/site_series.h"
#include "lib/stats/metrics.h"
#include "lib/wire/report.h"

namespace meridian::edge {

// The name by which the control plane and other edges know this edge.
const std::string& edge_name(const config::EdgeConfig& config);

// Where the admin listener, which has this port, serves /metrics; "" while it has none. The edge reports this
// to the control plane.
std::string metrics_url(const config::AdminConfig& admin, std::uint16_t port);

// Adds the counts of the workers so far to a report. Any thread.
void add_counts(std::span<const stats::Sheet* const> sheets, wire::Report& to);

// The workers' counts of their clients so far, by area; areas without any are left out. Any thread.
std::vector<wire::AreaTraffic> areas_of(const std::deque<ClientTraffic>& traffic);

// The workers' counts so far for each site that has numbers of its own, and for the others
// together. `span_ms` is 0. Any thread.
std::vector<wire::SiteTraffic> site_totals(const SeriesBook& book);

// How often origins have answered the workers so far, and how often they have not. Any thread.
struct OriginCounts {
  std::uint64_t answers = 0;
  std::uint64_t failures = 0;
};
OriginCounts origin_counts(std::span<const stats::Sheet* const> sheets);
// Requests of the workers to edges of other regions that have failed so far. Any thread.
std::uint64_t lost_requests(std::span<const stats::Sheet* const> sheets);

}  // namespace meridian::edge
