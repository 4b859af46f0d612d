#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cluster/edge_reports.h"
#include "lib/net/event_loop.h"
#include "lib/wire/site_traffic.h"

namespace meridian::control {

// The last hour of each site, as the edges report it to this node. In memory only, some 16 KiB for a site
// that has requests, so it begins when the node does. On the log's loop.
class SiteHistory final : private ReportObserver {
 public:
  static constexpr std::int64_t kStepMs = 30'000;
  static constexpr std::int64_t kMaxSteps = 120;
  // Edges report requests up to this long after them, so newer steps are incomplete.
  static constexpr std::int64_t kLateMs = 12'000;
  // Further sites are added up under the name that edges give to sites without metrics of their own.
  static constexpr std::size_t kMaxSites = 1000;
  static constexpr std::string_view kOther = "other";

  SiteHistory(EventLoop& loop, EdgeReports& reports);
  ~SiteHistory();
  SiteHistory(const SiteHistory&) = delete;
  SiteHistory& operator=(const SiteHistory&) = delete;

  void add(const wire::SiteTraffic& traffic);

  // When the last complete step ended, by the wall clock.
  std::int64_t last_interval_end_ms() const;
  // The complete steps that this node has received, oldest first. All zero: of a site without requests.
  std::vector<wire::SiteCounts> counts_per_interval(std::string_view site) const;
  // The last minute of each site that had requests in it.
  static constexpr std::int64_t kRecentSteps = 2;
  void for_each_recent(const std::function<void(const std::string&, const wire::SiteCounts&)>& take) const;
  // The length of that period: less than a minute while this node has not run for that long.
  std::int64_t recent_window_ms() const;
  // The wall-clock time at which the state of the last steps began; nothing: before this node received
  // reports.
  std::optional<std::int64_t> condition_start_ms(
      std::string_view site, const std::function<bool(const wire::SiteCounts&)>& condition) const;

 private:
  struct Interval {
    std::int64_t number = -1;
    wire::SiteCounts counts;
  };
  // By number modulo kMostSteps.
  using IntervalRing = std::vector<Interval>;

  void on_report(const std::string& edge) override;
  IntervalRing& find_or_add_site(const std::string& site);
  // Makes room, at most once for each step.
  void evict_idle_sites();
  // The number of the last complete step, and of the first that is known.
  std::int64_t last_interval() const;
  std::int64_t first_interval() const;
  static wire::SiteCounts counts_at(const IntervalRing& steps, std::int64_t number);

  EventLoop& loop_;
  EdgeReports& reports_;
  const std::int64_t began_ms_;
  std::map<std::string, IntervalRing, std::less<>> sites_;
  std::int64_t last_eviction_ = -1;  // the step in which room was last made
};

}  // namespace meridian::control
