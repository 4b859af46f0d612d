#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "control-plane/cluster/edge_reports.h"

namespace meridian::control {

// Sums over the edges of one region, from their reports to this node.
struct RegionTotals {
  static constexpr std::size_t kPresences = 5;
  std::array<std::uint64_t, kPresences> edges = {};  // by EdgeReports::Presence
  // Over the edges that report; nothing: there is none.
  std::optional<std::uint64_t> min_applied_seq;
  std::uint64_t highest_load_permille = 0;
  double requests_per_s = 0, hits_per_s = 0, errors_per_s = 0;
  bool operator==(const RegionTotals&) const = default;
};

// The sums by name of the region. Metrics keep a series for each name, and operators choose the names; beyond
// this number of regions the rest is summed as "other".
inline constexpr std::size_t kMaxRegionSums = 200;
std::map<std::string, RegionTotals> sum_by_region(const Membership::Edges& edges, const EdgeReports& reports,
                                                  std::int64_t now_ms);

}  // namespace meridian::control
