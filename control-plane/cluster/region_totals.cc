#include "control-plane/cluster/region_totals.h"

#include <algorithm>

namespace meridian::control {

std::map<std::string, RegionTotals> edge_totals_by_region(const Membership::Edges& edges,
                                                          const EdgeReports& reports, std::int64_t now_ms) {
  std::map<std::string, RegionTotals> sums;
  for (const auto& [name, edge] : edges) {
    const bool is_within_limit = sums.contains(edge.region) || sums.size() < kMaxRegionSums;
    RegionTotals& sum = sums[is_within_limit ? edge.region : "other"];
    const EdgeReports::Liveness presence = reports.edge_liveness(edge, now_ms);
    ++sum.edges[static_cast<std::size_t>(presence)];
    if (presence <= EdgeReports::Liveness::kUnreachable) continue;
    const EdgeReports::EdgeStatus& known = *reports.find(name);
    const std::uint64_t applied = known.report.applied_seq;
    sum.min_applied_seq = std::min(sum.min_applied_seq.value_or(applied), applied);
    sum.highest_load_permille = std::max(sum.highest_load_permille, known.report.load_permille);
    const double requests_per_s = known.requests_per_s();
    sum.requests_per_s += requests_per_s;
    sum.hits_per_s += requests_per_s * known.hit_ratio().value_or(0);
    sum.errors_per_s += known.errors_per_s();
  }
  return sums;
}

}  // namespace meridian::control
