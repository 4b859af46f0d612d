#include "edge/limits/site_load_table.h"

#include <algorithm>
#include <bit>

#include "lib/base/fair_share.h"

namespace meridian::edge::limits {

std::shared_ptr<SiteLoad> SiteLoadTable::find_or_add(std::uint32_t site_id) {
  std::shared_ptr<SiteLoad>& site = sites_[site_id];
  if (!site) site = std::make_shared<SiteLoad>();
  for (Ranking& ranking : rankings_) ranking.ranks.reserve(std::bit_ceil(sites_.size() + 1));
  return site;
}

void SiteLoadTable::remove_unused_entries() {
  std::erase_if(sites_, [](const auto& entry) { return entry.second.use_count() == 1; });
}

std::int64_t SiteLoadTable::count_costly_sites(std::int64_t now_ms) {
  if (now_ms >= next_costly_count_ms_) {
    next_costly_count_ms_ = now_ms + kRankingLifeMs;
    costly_sites_ = std::ranges::count_if(
        sites_, [now_ms](const auto& entry) { return entry.second->processor().is_half_used(now_ms); });
  }
  return std::max<std::int64_t>(costly_sites_, 1);
}

void SiteLoadTable::rank_sites(bool counts_open_requests, std::int64_t now_ms) {
  if (counts_open_requests && count_open_requests_) count_open_requests_();
  const std::size_t index = counts_open_requests ? 1 : 0;
  Ranking& ranking = rankings_[index];
  ranking.expires_ms = now_ms + kRankingLifeMs;
  ranking.ranks.clear();
  std::uint64_t total = counts_open_requests && count_idle_connections_
                            ? count_idle_connections_() * SiteLoad::kOpenRequestCost
                            : 0;
  if (total > 0) ranking.ranks.push_back({total});
  for (const auto& [id, site] : sites_) {
    const std::uint64_t load =
        site->recent_cost(now_ms) + std::exchange(site->open_requests_, 0) * SiteLoad::kOpenRequestCost;
    site->ranked_load_[index] = load;
    total += load;
    if (load > 0) ranking.ranks.push_back({load});
  }
  std::ranges::sort(ranking.ranks, {}, &Rank::load);
  std::uint64_t lighter = 0;
  std::uint64_t remaining = ranking.ranks.size();
  for (Rank& rank : ranking.ranks) {
    if (lighter <= total / kFairShareDivisor) ranking.min_heavy_load = rank.load;
    rank.capped_total = lighter + rank.load * remaining--;
    lighter += rank.load;
  }
}

double SiteLoadTable::shed_fraction(const SiteLoad& site, double overall, ShedReason cause,
                                    std::int64_t now_ms) {
  const std::size_t index = cause == ShedReason::kLag ? 0 : 1;
  const Ranking& ranking = rankings_[index];
  if (now_ms >= ranking.expires_ms) rank_sites(index == 1, now_ms);
  if (ranking.ranks.empty()) return overall;
  const std::uint64_t load = site.ranked_load_[index];
  if (load < ranking.min_heavy_load) return 0;
  const double kept = (1 - overall) * static_cast<double>(ranking.ranks.back().capped_total);
  const auto first_cut = std::ranges::partition_point(
      ranking.ranks, [kept](const Rank& rank) { return static_cast<double>(rank.capped_total) < kept; });
  const double excess = static_cast<double>(first_cut->capped_total) - kept;
  const double level =
      static_cast<double>(first_cut->load) - excess / static_cast<double>(ranking.ranks.end() - first_cut);
  return std::max(0.0, 1 - level / static_cast<double>(load));
}

}  // namespace meridian::edge::limits
