#include "edge/control/unreported_site_traffic.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace meridian::edge {
namespace {

// Maximum number of removed sites whose totals stay in `seen_`. Must exceed the number of removed sites whose
// counters the edge keeps. Otherwise a restored site's old requests would be reported again.
constexpr std::size_t kMaxRemovedSites = 1024;

}  // namespace

void UnreportedSiteTraffic::sample_totals(const std::vector<wire::SiteTraffic>& totals, std::int64_t now_ms) {
  for (const wire::SiteTraffic& total : totals) {
    wire::SiteRequestCounters& before = seen_[total.site];
    wire::SiteRequestCounters delta = total.counts;
    // A total below the last sample means that the counters restarted from zero, so all of it is new. The
    // edge discards the counters of a site that stays removed for a long time.
    if (before.requests <= delta.requests) delta -= before;
    before = total.counts;
    if (delta.requests == 0) continue;
    unreported_.try_emplace(total.site, Unreported{{}, sampled_ms_}).first->second.counts += delta;
  }
  // Retain the totals of recently removed sites, because a site restored by a rollback continues its counts.
  if (seen_.size() > totals.size() + kMaxRemovedSites) {
    std::set<std::string_view> here;
    for (const wire::SiteTraffic& total : totals) here.insert(total.site);
    std::erase_if(seen_, [&](const auto& each) { return !here.contains(each.first); });
  }
  sampled_ms_ = now_ms;
}

void UnreportedSiteTraffic::add_to_report(wire::EdgeStatusReport& report, const CountFunction& count,
                                          std::int64_t now_ms) {
  sent_.clear();
  if (count == nullptr) return;
  if (now_ms - sampled_ms_ >= kSampleIntervalMs) sample_totals(count(), now_ms);
  // Leave the site counts for a later report if this one has per-area data. Both together could exceed the
  // report's size limit.
  if (!report.areas.empty()) return;
  auto at = unreported_.upper_bound(last_);
  for (std::size_t left = std::min(unreported_.size(), wire::kMaxReportedSites); left > 0; --left, ++at) {
    if (at == unreported_.end()) at = unreported_.begin();
    const auto& [site, untold] = *at;
    report.sites.push_back({site, static_cast<std::uint64_t>(now_ms - untold.since_ms), untold.counts});
    sent_.push_back(site);
  }
  if (!sent_.empty()) last_ = sent_.back();
}

void UnreportedSiteTraffic::on_report_accepted() {
  for (const std::string& site : std::exchange(sent_, {})) unreported_.erase(site);
}

}  // namespace meridian::edge
