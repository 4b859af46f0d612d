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
  static constexpr std::int64_t kMostSteps = 120;
  // Edges report requests up to this long after them, so newer steps are incomplete.
  static constexpr std::int64_t kLateMs = 12'000;
  // Further sites are added up under the name that edges give to sites without metrics of their own.
  static constexpr std::size_t kMostSites = 1000;
  static constexpr std::string_view kOther = "other";

  SiteHistory(EventLoop& loop, EdgeReports& reports);
  ~SiteHistory();
  SiteHistory(const SiteHistory&) = delete;
  SiteHistory& operator=(const SiteHistory&) = delete;

  void add(const wire::SiteTraffic& traffic);

  // When the last complete step ended, by the wall clock.
  std::int64_t until_ms() const;
  // The complete steps that this node has received, oldest first. All zero: of a site without requests.
  std::vector<wire::SiteCounts> steps_of(std::string_view site) const;
  // The last minute of each site that had requests in it.
  static constexpr std::int64_t kRecentSteps = 2;
  void for_each_recent(const std::function<void(const std::string&, const wire::SiteCounts&)>& take) const;
  // The length of that period: less than a minute while this node has not run for that long.
  std::int64_t recent_ms() const;
  // The wall-clock time at which the state of the last steps began; nothing: before this node received
  // reports.
  std::optional<std::int64_t> since_ms(std::string_view site,
                                       const std::function<bool(const wire::SiteCounts&)>& is_so) const;

 private:
  struct Step {
    std::int64_t number = -1;
    wire::SiteCounts counts;
  };
  // By number modulo kMostSteps.
  using Steps = std::vector<Step>;

  void on_report(const std::string& edge) override;
  Steps& steps_for(const std::string& site);
  // Makes room, at most once for each step.
  void forget_quiet();
  // The number of the last complete step, and of the first that is known.
  std::int64_t last() const;
  std::int64_t first() const;
  static wire::SiteCounts at(const Steps& steps, std::int64_t number);

  EventLoop& loop_;
  EdgeReports& reports_;
  const std::int64_t began_ms_;
  std::map<std::string, Steps, std::less<>> sites_;
  std::int64_t forgot_ = -1;  // the step in which room was last made
};

}  // namespace meridian::control
