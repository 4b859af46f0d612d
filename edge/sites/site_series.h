#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "config/edge_config.h"
#include "lib/base/mutex.h"
#include "lib/net/event_loop.h"
#include "lib/stats/cells.h"
#include "lib/stats/registry.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// The counters of one loop for a series. Only that loop writes; any thread reads.
struct alignas(64) SiteCounters {
  using Requests = stats::Labels<stats::CacheResult, stats::StatusClass>;
  std::array<stats::CounterCell, Requests::kCells> requests;
  stats::CounterCell sent_bytes;
  // Answers of 400 and above, by whose fault they were.
  std::array<stats::CounterCell, stats::LabelTraits<stats::Side>::kCount> errors;
  std::array<stats::HistogramCells<stats::buckets::kSiteDuration>,
             stats::LabelTraits<stats::AnsweredFrom>::kCount>
      first_byte;
  upstream::PhaseHistograms phases;
  stats::CounterCell abandoned;  // requests whose clients gave up after a long wait for the response
  std::atomic<std::uint64_t> last_failed{0};  // config::site_token() of the site that has failed last
};

// The counts that show whether a site fails.
struct SiteErrorCounts {
  std::uint64_t errors = 0;                // 5xx responses and abandoned requests
  std::uint64_t uncached = 0;              // those, and all other responses that came from an origin
  std::vector<std::uint64_t> last_failed;  // of each loop that has had one
};

// The sums of all loops.
struct SiteCounterTotals {
  std::array<std::uint64_t, SiteCounters::Requests::kCells> requests{};
  std::uint64_t sent_bytes = 0;
  std::array<std::uint64_t, stats::LabelTraits<stats::Side>::kCount> errors{};
  std::array<stats::HistogramTotals<stats::buckets::kSiteDuration>,
             stats::LabelTraits<stats::AnsweredFrom>::kCount>
      first_byte;
  std::array<stats::HistogramTotals<stats::buckets::kPhaseDuration>,
             stats::LabelTraits<stats::OriginPhase>::kCount>
      phases;
};

// The totals of one origin over all reloads.
struct OriginTotals {
  upstream::TargetCounts counts;
  std::uint64_t probes = 0, failed_probes = 0;
  std::uint64_t probed_round = 0;  // the last time that probes were added up; see SiteMetrics
};

// The numbers that /metrics shows under one name of a site. All sites without metrics of their own share one.
class SiteMetricSeries {
 public:
  SiteMetricSeries(std::string name, bool is_shared) : name_(std::move(name)), is_shared_(is_shared) {}

  const std::string& name() const { return name_; }
  bool is_shared() const { return is_shared_; }
  // The same for each call of a loop. They live as long as the series.
  SiteCounters& counters_for(const EventLoop& loop) EXCLUDES(mutex_);
  // The sums of all loops' counters. Any thread.
  SiteCounterTotals sum_counters() const EXCLUDES(mutex_);
  SiteErrorCounts error_counts() const EXCLUDES(mutex_);
  void report(stats::MetricSink& to) const EXCLUDES(mutex_);
  // The totals of the origin that is shown as `target`. On the main thread.
  const std::shared_ptr<OriginTotals>& origin_totals(const std::string& target);

 private:
  // Totals of origins that are gone are kept until there are so many: an origin may come back.
  static constexpr std::size_t kMaxOrigins = 1024;

  const std::string name_;
  const bool is_shared_;
  std::unordered_map<std::string, std::shared_ptr<OriginTotals>> origins_;
  // Guards the map. Held while a loop looks its cells up, after a reload, and while a scrape adds them up.
  mutable Mutex mutex_;
  std::map<const EventLoop*, SiteCounters> cells_ GUARDED_BY(mutex_);
};

// Decides which sites have series of their own, and keeps the series over reloads, so that no counter goes
// back. On the main thread, but for current().
class SiteSeriesRegistry {
 public:
  static constexpr std::string_view kOther = "other";
  // For each site of the configuration, in its order.
  std::vector<std::shared_ptr<SiteMetricSeries>> assign_series(const config::EdgeConfig& config)
      EXCLUDES(mutex_);
  // The series that the sites of the last configuration have, each once. Any thread.
  std::vector<std::shared_ptr<const SiteMetricSeries>> current_series() const EXCLUDES(mutex_);

 private:
  // Series of sites that are gone are kept until there are so many: a roll-back brings sites back.
  static constexpr std::size_t kMaxRemovedSeries = 256;

  const std::shared_ptr<SiteMetricSeries> other_ =
      std::make_shared<SiteMetricSeries>(std::string(kOther), true);
  std::unordered_map<std::string, std::shared_ptr<SiteMetricSeries>> own_;
  // Guards the list for other threads. Held while it is copied or replaced.
  mutable Mutex mutex_;
  std::vector<std::shared_ptr<const SiteMetricSeries>> current_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
