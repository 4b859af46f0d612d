#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "control-plane/cluster/edge_reports.h"

namespace meridian::control {

// Totals over the edges of one region, computed from their reports to this node.
struct RegionTotals {
  static constexpr std::size_t kPresences = 5;
  std::array<std::uint64_t, kPresences> edges = {};  // edge counts, indexed by EdgeReports::Liveness

  // Lowest applied log position among the reporting edges; nullopt if no edge reports.
  std::optional<std::uint64_t> min_applied_seq;
  std::uint64_t highest_load_permille = 0;
  double requests_per_s = 0, hits_per_s = 0, errors_per_s = 0;
  bool operator==(const RegionTotals&) const = default;
};

// Limit on the regions in the result of edge_totals_by_region(); further regions are summed under "other".
// Bounds metric cardinality, because each operator-chosen region name is a time series.
inline constexpr std::size_t kMaxRegionSums = 200;
std::map<std::string, RegionTotals> edge_totals_by_region(const Membership::Edges& edges,
                                                          const EdgeReports& reports, std::int64_t now_ms);

}  // namespace meridian::control
