#include "lib/wire/purge_retention.h"

#include <functional>
#include <map>
#include <set>

namespace meridian::wire {
namespace {

constexpr std::int64_t kSummaryTimeMs = 1;

PurgeRetentionPolicy::Item purge_summary(std::uint64_t seq, std::vector<std::string> sites) {
  Purge purge;
  for (const std::string& site : sites) purge.targets.push_back({PurgeScope::kSite, site, ""});
  return std::make_shared<const RetainedPurge>(
      RetainedPurge{seq, kSummaryTimeMs, serialize(purge), std::move(sites)});
}

}  // namespace

std::vector<std::string> purge_target_sites(const Purge& purge) {
  std::set<std::string> sites;
  for (const PurgeTarget& target : purge.targets) {
    const std::string& site = target.scope == PurgeScope::kSite ? target.value : target.site;
    if (site.empty()) return {};
    sites.insert(site);
  }
  return {sites.begin(), sites.end()};
}

bool is_purge_summary(std::int64_t time_ms, std::string_view payload) {
  if (time_ms != kSummaryTimeMs) return false;
  const Result<Purge> purge = parse_purge(payload);
  return purge && std::all_of(purge->targets.begin(), purge->targets.end(),
                              [](const PurgeTarget& target) { return target.scope == PurgeScope::kSite; });
}

std::vector<PurgeRetentionPolicy::Item> PurgeRetentionPolicy::summarize_old_purges(
    const std::vector<Item>& items) const {
  // Rank each purge by its depth: the sum of purge_quota_bytes() of that purge and all newer purges of the
  // same site. Discarding the deepest purges first trims the largest sites to the same size. A purge of
  // several sites gets the smallest of their depths.
  //
  // `depths` holds pairs of (depth, index in `items`).
  std::vector<std::pair<std::size_t, std::size_t>> depths;
  std::map<std::string_view, std::size_t> site_weights;
  for (std::size_t i = items.size(); i-- > 0;) {
    std::size_t depth = SIZE_MAX;
    for (const std::string& site : items[i]->sites) {
      site_weights[site] += purge_quota_bytes(*items[i]);
      depth = std::min(depth, site_weights[site]);
    }
    if (!items[i]->sites.empty()) depths.emplace_back(depth, i);
  }
  std::sort(depths.begin(), depths.end(), std::greater<>());

  std::vector<bool> is_discarded(items.size());
  std::map<std::string_view, std::size_t> newest_discarded;  // site -> index of its newest discarded purge
  std::size_t freed = 0;
  for (const auto& [depth, i] : depths) {
    if (freed >= max_bytes_ / 8) break;
    freed += purge_quota_bytes(*items[i]);
    is_discarded[i] = true;
    for (const std::string& site : items[i]->sites)
      newest_discarded[site] = std::max(newest_discarded[site], i);
  }

  std::vector<Item> kept;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (!is_discarded[i]) {
      kept.push_back(items[i]);
      continue;
    }
    std::vector<std::string> sites = items[i]->sites;
    std::erase_if(sites, [&](const std::string& site) { return newest_discarded[site] != i; });
    if (!sites.empty()) kept.push_back(purge_summary(items[i]->seq, std::move(sites)));
  }
  return kept;
}

}  // namespace meridian::wire
