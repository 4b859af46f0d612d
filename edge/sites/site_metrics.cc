#include "edge/sites/site_metrics.h"

#include <array>
#include <iterator>
#include <utility>

namespace meridian::edge {
namespace {

using stats::SourcedMetric;
using upstream::TargetCountersSnapshot;
using upstream::TargetStateSnapshot;
using Breaker = TargetStateSnapshot::Breaker;
using Health = TargetStateSnapshot::Health;

constexpr std::pair<SourcedMetric, std::uint64_t TargetCountersSnapshot::*> kCounters[] = {
    {SourcedMetric::kOriginRequests, &TargetCountersSnapshot::requests},
    {SourcedMetric::kOriginFailures, &TargetCountersSnapshot::failures},
    {SourcedMetric::kOriginRetries, &TargetCountersSnapshot::retries},
    {SourcedMetric::kOriginRefused, &TargetCountersSnapshot::refused},
    {SourcedMetric::kOriginYielded, &TargetCountersSnapshot::yielded},
    {SourcedMetric::kOriginForbidden, &TargetCountersSnapshot::forbidden},
    {SourcedMetric::kOriginLinesDropped, &TargetCountersSnapshot::dropped_lines},
    {SourcedMetric::kOriginConnects, &TargetCountersSnapshot::connects},
    {SourcedMetric::kOriginReuses, &TargetCountersSnapshot::reuses},
};
constexpr std::pair<Breaker, std::string_view> kBreakers[] = {
    {Breaker::kClosed, "closed"}, {Breaker::kOpen, "open"}, {Breaker::kHalfOpen, "half-open"}};

// Aggregated state of origins that share one metric series. Each state is reported as the fraction of origins
// in it, so 0 or 1 for a single origin.
class OriginStates {
 public:
  void add(const TargetStateSnapshot& state) {
    ++count_;
    running_ += state.running;
    waiting_ += state.waiting;
    ejected_ += state.ejected ? 1 : 0;
    ++breakers_[static_cast<std::size_t>(state.breaker)];
    if (state.health == Health::kUnchecked) return;
    ++checked_;
    ++healths_[static_cast<std::size_t>(state.health)];
  }

  void report(std::string_view site, std::string_view target, const OriginTotals& totals,
              stats::MetricSink& to) const {
    if (count_ == 0) return;
    for (const auto& [metric, count] : kCounters)
      to.report_value(metric, static_cast<double>(totals.counts.*count), {site, target});
    to.report_value(SourcedMetric::kOriginRunning, running_, {site, target});
    to.report_value(SourcedMetric::kOriginWaiting, waiting_, {site, target});
    to.report_value(SourcedMetric::kOriginEjected, ejected_ / count_, {site, target});
    for (const auto& [state, name] : kBreakers)
      to.report_value(SourcedMetric::kOriginBreaker, breakers_[static_cast<std::size_t>(state)] / count_,
                      {site, target, name});
    if (checked_ == 0) return;
    for (const Health state : {Health::kUnknown, Health::kUp, Health::kDown})
      to.report_value(SourcedMetric::kOriginHealth, healths_[static_cast<std::size_t>(state)] / checked_,
                      {site, target, upstream::name_of(state)});
    to.report_value(SourcedMetric::kOriginProbes, static_cast<double>(totals.probes - totals.failed_probes),
                    {site, target, "good"});
    to.report_value(SourcedMetric::kOriginProbes, static_cast<double>(totals.failed_probes),
                    {site, target, "failed"});
  }

 private:
  double count_ = 0, running_ = 0, waiting_ = 0, ejected_ = 0, checked_ = 0;
  std::array<double, 3> breakers_{};
  std::array<double, 4> healths_{};
};

// Adds the increase since `seen` to `to`, and updates `seen`.
void add_delta(std::uint64_t now, std::uint64_t& seen, std::uint64_t& to) {
  to += now - std::exchange(seen, now);
}

void add_delta(const TargetCountersSnapshot& now, TargetCountersSnapshot& seen, TargetCountersSnapshot& to) {
  for (const auto count : upstream::kTargetCounts) add_delta(now.*count, seen.*count, to.*count);
}

}  // namespace

void SiteMetrics::set_site_table(std::shared_ptr<const SiteTable> table) {
  const auto nothing = [](const Site&, std::vector<TargetStateSnapshot>&&) {};
  // Before switching tables, add the origins' pending counter increases to the old table's metric series.
  if (table_) accumulate_origin_counters(nothing);
  table_ = std::move(table);
  accumulate_origin_counters(nothing);
}

template <class Then>
void SiteMetrics::accumulate_origin_counters(const Then& then) {
  // Keep counting for origins that a reload has removed, until the requests that still use them have ended.
  for (auto at = snapshots_.begin(); at != snapshots_.end();) {
    TargetSnapshot& seen = at->second;
    const bool is_gone = seen.round != round_;
    const bool is_finished = is_gone && seen.counters.use_count() == 1;
    if (is_gone) add_delta(seen.counters->snapshot(), seen.counts, seen.totals->counts);
    at = is_finished ? snapshots_.erase(at) : std::next(at);
  }
  ++round_;
  for (std::size_t i = 0; i < table_->size(); ++i) {
    const Site& site = table_->at(i);
    std::vector<TargetStateSnapshot> targets = table_->effective_sites().origin_target_states(site);
    for (const TargetStateSnapshot& target : targets) accumulate_origin_server(target, site.series);
    then(site, std::move(targets));
  }
}

void SiteMetrics::accumulate_origin_server(const TargetStateSnapshot& target,
                                           const std::shared_ptr<SiteMetricSeries>& series) {
  const auto [at, is_new] = snapshots_.try_emplace(target.counters.get());
  TargetSnapshot& seen = at->second;
  if (is_new) {
    seen.counters = target.counters;
    // Start from the server's current health probe counts, so that only later probes are counted. Earlier
    // probes may have been made for another site.
    seen.probes = target.probes;
    seen.failed_probes = target.failed_probes;
  }
  if (seen.series != series) {
    seen.series = series;
    seen.totals = series->origin_totals(series->is_shared_by_sites() ? std::string(SiteSeriesRegistry::kOther)
                                                                     : target.url);
  }
  seen.round = round_;
  OriginTotals& totals = *seen.totals;
  add_delta(target, seen.counts, totals.counts);
  // Several rules of a site may name the same server; count its probes only once.
  const bool is_known = !series->is_shared_by_sites() && std::exchange(totals.probed_round, round_) == round_;
  std::uint64_t counted = 0;  // throwaway target for add_delta() if these probes were already counted
  add_delta(target.probes, seen.probes, is_known ? counted : totals.probes);
  add_delta(target.failed_probes, seen.failed_probes, is_known ? counted : totals.failed_probes);
}

void SiteMetrics::report_metrics(stats::MetricSink& to) {
  OriginStates others;
  std::shared_ptr<SiteMetricSeries> shared;
  accumulate_origin_counters([&](const Site& site, std::vector<TargetStateSnapshot>&& targets) {
    if (site.series->is_shared_by_sites()) {
      shared = site.series;
      for (const TargetStateSnapshot& target : targets) others.add(target);
      return;
    }
    site.series->report(to);
    for (const TargetStateSnapshot& origin :
         site.rules ? EffectiveSiteCache::merge_by_url(std::move(targets)) : targets) {
      OriginStates states;
      states.add(origin);
      states.report(site.config.name, origin.url, *site.series->origin_totals(origin.url), to);
    }
  });
  if (!shared) return;
  const std::string other(SiteSeriesRegistry::kOther);
  shared->report(to);
  others.report(other, other, *shared->origin_totals(other), to);
}

}  // namespace meridian::edge
