#include "edge/problems/uncacheable_site_detector.h"

#include <algorithm>
#include <iterator>
#include <string_view>

namespace meridian::edge {
namespace {

std::string_view uncacheable_site_cause(http::NotStoredReason reason) {
  switch (reason) {
    case http::NotStoredReason::kSetCookie:
      return "responses now have Set-Cookie";
    case http::NotStoredReason::kPrivate:
      return "responses now have Cache-Control: private";
    case http::NotStoredReason::kNoStore:
      return "responses now have Cache-Control: no-store";
    case http::NotStoredReason::kVaryStar:
      return "responses now have Vary: *";
    case http::NotStoredReason::kVaryTooMany:
      return "responses now have too many header names in Vary";
    case http::NotStoredReason::kUseless:
      return "responses are now stale at once (no-cache or max-age=0), and have no validator";
    default:
      return "responses no longer have a lifetime in Cache-Control or Expires";
  }
}

}  // namespace

void UncacheableSiteDetector::detect(const CacheabilityHistory::ChangesBySite& changes,
                                     const CountHits& count_hits, std::int64_t now_ms, DetectedProblems& to) {
  for (const auto& [name, change] : changes) {
    if (change.lost.empty() || sites_.contains(name)) continue;
    SiteState& site = sites_[name];
    site.since_ms = now_ms;
    site.hits = count_hits(name).value_or(0);
  }
  const CacheabilityHistory::Changes none;
  for (auto at = sites_.begin(); at != sites_.end();) {
    const std::string& name = at->first;
    SiteState& site = at->second;
    const auto change = changes.find(name);
    const std::optional<std::uint64_t> hits = count_hits(name);
    const bool is_kept = hits && update(site, change == changes.end() ? none : change->second, *hits, now_ms);
    if (is_kept && site.is_uncacheable) {
      const auto dominant =
          std::max_element(site.reasons.begin(), site.reasons.end(),
                           [](const auto& a, const auto& b) { return a.second < b.second; });
      to.push_back({.kind = wire::ProblemKind::kSiteUncacheable,
                    .site = name,
                    .subject = name,
                    .cause = std::string(uncacheable_site_cause(dominant->first))});
    }
    at = is_kept ? std::next(at) : sites_.erase(at);
  }
}

bool UncacheableSiteDetector::update(SiteState& site, const CacheabilityHistory::Changes& changes,
                                     std::uint64_t hits, std::int64_t now_ms) {
  TimedChanges sample{now_ms, 0, changes.regained, hits - std::min(hits, site.hits)};
  site.hits = hits;
  for (const auto& [reason, count] : changes.lost) {
    sample.lost += count;
    site.reasons[reason] += count;
  }
  if (sample.lost > 0) site.last_loss_ms = now_ms;
  site.has_regained = sample.regained > 0 || (site.has_regained && sample.lost == 0);
  const std::int64_t idle_ms = now_ms - site.last_loss_ms;
  if (idle_ms >= (site.has_regained ? kWindowMs / 2 : site.is_uncacheable ? kProblemIdleMs : kIdleMs))
    return false;

  if (sample.lost + sample.regained + sample.hits > 0) site.samples.push_back(sample);
  TimedChanges all;
  std::size_t kept = 0;
  for (auto each = site.samples.rbegin(); each != site.samples.rend(); ++each, ++kept) {
    const bool is_enough = all.lost >= kMinResponses || all.hits >= kMinResponses * kMaxHitsPerLoss;
    if (is_enough && site.samples.back().at_ms - each->at_ms >= kWindowMs) break;
    all.lost += each->lost;
    all.regained += each->regained;
    all.hits += each->hits;
  }
  site.samples.erase(site.samples.begin(), site.samples.end() - static_cast<std::ptrdiff_t>(kept));

  // The problem ends at half of the rate at which it begins. A URL that alternates between cacheable and
  // uncacheable responses, for example by setting a cookie for new visitors only, is no problem.
  if (site.is_uncacheable) {
    site.is_uncacheable = all.hits <= 2 * kMaxHitsPerLoss * all.lost;
  } else {
    site.is_uncacheable = now_ms - site.since_ms >= kWindowMs && all.lost >= kMinResponses &&
                          !site.has_regained && all.regained * 10 <= all.lost &&
                          all.hits <= kMaxHitsPerLoss * all.lost;
  }
  return true;
}

}  // namespace meridian::edge
