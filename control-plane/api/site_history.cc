#include "control-plane/api/site_history.h"

#include <algorithm>
#include <utility>

namespace meridian::control {

SiteHistory::SiteHistory(EventLoop& loop, EdgeReports& reports)
    : loop_(loop), reports_(reports), began_ms_(loop.now_ms()) {
  reports_.add_observer(*this);
}

SiteHistory::~SiteHistory() { reports_.remove_observer(*this); }

void SiteHistory::on_report(const std::string& edge) {
  for (const wire::SiteTraffic& traffic : reports_.find(edge)->report.sites) add(traffic);
}

void SiteHistory::add(const wire::SiteTraffic& traffic) {
  const std::int64_t now_ms = loop_.now_ms();
  constexpr std::uint64_t kLongestMs = 1'000'000'000'000;
  const auto span_ms = static_cast<std::int64_t>(std::clamp<std::uint64_t>(traffic.span_ms, 1, kLongestMs));
  const std::int64_t begin_ms = now_ms - span_ms;
  IntervalRing& steps = find_or_add_site(traffic.site);
  for (std::int64_t from_ms = std::max(begin_ms, first_interval() * kStepMs); from_ms < now_ms;) {
    const std::int64_t number = from_ms / kStepMs;
    const std::int64_t to_ms = std::min((number + 1) * kStepMs, now_ms);
    Interval& step = steps[static_cast<std::size_t>(number % kMaxSteps)];
    if (step.number != number) step = {number, {}};
    wire::SiteCounts part = traffic.counts.prorated(to_ms - begin_ms, span_ms);
    part -= traffic.counts.prorated(from_ms - begin_ms, span_ms);
    step.counts += part;
    from_ms = to_ms;
  }
}

SiteHistory::IntervalRing& SiteHistory::find_or_add_site(const std::string& site) {
  if (sites_.size() >= kMaxSites && !sites_.contains(site)) evict_idle_sites();
  const bool has_room = sites_.size() < kMaxSites || sites_.contains(site);
  IntervalRing& steps = sites_[has_room ? site : std::string(kOther)];
  if (steps.empty()) steps.resize(static_cast<std::size_t>(kMaxSteps));
  return steps;
}

void SiteHistory::evict_idle_sites() {
  const std::int64_t now = loop_.now_ms() / kStepMs;
  if (std::exchange(last_eviction_, now) == now) return;
  std::erase_if(sites_, [now](const auto& each) {
    return std::all_of(each.second.begin(), each.second.end(),
                       [now](const Interval& step) { return step.number <= now - kMaxSteps; });
  });
}

std::int64_t SiteHistory::last_interval() const { return (loop_.now_ms() - kLateMs) / kStepMs - 1; }

std::int64_t SiteHistory::first_interval() const {
  // The ring buffer also holds the intervals that are still incomplete.
  const std::int64_t oldest = loop_.now_ms() / kStepMs - kMaxSteps + 1;
  return std::max((began_ms_ + kStepMs - 1) / kStepMs, oldest);
}

wire::SiteCounts SiteHistory::counts_at(const IntervalRing& steps, std::int64_t number) {
  const Interval& step = steps[static_cast<std::size_t>(number % kMaxSteps)];
  return step.number == number ? step.counts : wire::SiteCounts();
}

std::int64_t SiteHistory::last_interval_end_ms() const {
  return loop_.wall_ms() - (loop_.now_ms() - (last_interval() + 1) * kStepMs);
}

std::vector<wire::SiteCounts> SiteHistory::counts_per_interval(std::string_view site) const {
  const auto found = sites_.find(site);
  std::vector<wire::SiteCounts> steps;
  for (std::int64_t number = first_interval(); number <= last_interval(); ++number)
    steps.push_back(found == sites_.end() ? wire::SiteCounts() : counts_at(found->second, number));
  return steps;
}

void SiteHistory::for_each_recent(
    const std::function<void(const std::string&, const wire::SiteCounts&)>& take) const {
  for (const auto& [site, steps] : sites_) {
    wire::SiteCounts recent;
    for (std::int64_t number = std::max(first_interval(), last_interval() - kRecentSteps + 1);
         number <= last_interval(); ++number)
      recent += counts_at(steps, number);
    if (recent.requests > 0) take(site, recent);
  }
}

std::int64_t SiteHistory::recent_window_ms() const {
  return std::clamp<std::int64_t>(last_interval() - first_interval() + 1, 0, kRecentSteps) * kStepMs;
}

std::optional<std::int64_t> SiteHistory::condition_start_ms(
    std::string_view site, const std::function<bool(const wire::SiteCounts&)>& condition) const {
  const std::vector<wire::SiteCounts> steps = counts_per_interval(site);
  const auto before = std::find_if_not(steps.rbegin(), steps.rend(), condition);
  if (before == steps.rend()) return std::nullopt;
  return last_interval_end_ms() - (before - steps.rbegin()) * kStepMs;
}

}  // namespace meridian::control
