#include "edge/sites/failing_site_detector.h"

#include <algorithm>
#include <utility>

#include "lib/wire/edge_condition.h"

namespace meridian::edge {

std::vector<std::uint64_t> FailingSiteDetector::failing_site_host_hashes(std::int64_t now_ms) {
  const MutexLock lock(mutex_);
  if (now_ms - refreshed_ms_ >= kRefreshMs) refresh(now_ms);
  std::vector<std::uint64_t> tokens;
  tokens.reserve(failed_ms_.size());
  for (const auto& [token, failed_ms] : failed_ms_) tokens.push_back(token);
  constexpr std::size_t kMax = wire::EdgeHealthHeader::kMaxSites;
  if (tokens.size() <= kMax) return tokens;
  const std::size_t first = static_cast<std::size_t>(now_ms / 1000) * kMax % tokens.size();
  std::rotate(tokens.begin(), tokens.begin() + static_cast<std::ptrdiff_t>(first), tokens.end());
  tokens.resize(kMax);
  return tokens;
}

void FailingSiteDetector::report_failure(std::uint64_t host_hash, std::int64_t now_ms) {
  const MutexLock lock(mutex_);
  if (failed_ms_.size() < kMaxKept || failed_ms_.contains(host_hash)) failed_ms_[host_hash] = now_ms;
}

void FailingSiteDetector::refresh(std::int64_t now_ms) {
  refreshed_ms_ = now_ms;
  std::erase_if(failed_ms_, [now_ms](const auto& each) { return now_ms - each.second > kKeepMs; });
  std::map<std::string, SiteErrorCounts, std::less<>> counted;
  for (const auto& series : series_.current_series()) {
    const SiteErrorCounts& now = counted[series->name()] = series->error_counts();
    const SiteErrorCounts& before = counted_[series->name()];
    if (now.errors <= before.errors) continue;
    // A site is failing if at least a quarter of its uncached requests failed. That rate is unknown for sites
    // whose counters are combined in one shared metric series, so one error marks such a site as failing.
    if (!series->is_shared_by_sites() && 4 * (now.errors - before.errors) < now.uncached - before.uncached)
      continue;
    for (const std::uint64_t token : now.last_failed) {
      if (failed_ms_.size() < kMaxKept || failed_ms_.contains(token)) failed_ms_[token] = now_ms;
    }
  }
  counted_ = std::move(counted);
}

}  // namespace meridian::edge
