#pragma once

#include <string_view>

#include "edge/purge/purge_index.h"
#include "edge/tiers/miss_ratio_curve.h"
#include "edge/tiers/ssd/ssd_tier.h"
#include "edge/tiers/tier.h"
#include "lib/stats/registry.h"

namespace meridian::edge {

// Reports the state of the tiers as metrics.
void report_tier_stats(std::string_view tier, const TierStats& stats, stats::MetricSink& to);
// Reports the SSD tier's metrics. `ssd` is nullptr if the tier is configured but not open.
void report_ssd(const SsdTier* ssd, bool is_recovering, stats::MetricSink& to);
// Reports the estimated miss ratio of the tier at other capacities.
void report_miss_ratio(std::string_view tier, const MissRatioCurve& curve, std::uint64_t capacity_bytes,
                       stats::MetricSink& to);
// Reports the purge index's metrics. Sequence numbers are reported relative to `era`, the generation of the
// purge log; see docs/serve/purging.md.
void report_purges(const PurgeIndex& purges, std::uint64_t era, stats::MetricSink& to);
std::string_view name_of(ssd::DiskHealth::State state);

}  // namespace meridian::edge
